// BodyReader: reads chunks of large bodies, wherever they are: with the replicas, or in a tier
// (shard/tiers/types.h).
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "router/objects/chunk_client.h"
#include "router/remote_service.h"
#include "router/shard_client.h"

namespace drumlin::router {

class BodyReader {
 public:
  // All references must outlive it.
  BodyReader(Runtime& runtime, ShardClient& shards, ChunkClient& chunks,
             const RemoteRequests& remotes)
      : runtime_(runtime), shards_(shards), chunks_(chunks), remotes_(remotes) {}

  // As ChunkClient::read(). kCorrupt also if a tier has lost the body.
  Result<Blob> read(const replica::ReadChunk& wanted, Instant deadline, uint64_t whole = 0);

 private:
  using Moved = std::shared_ptr<const shard::Relocation>;
  Result<Moved> find_moved(const replica::ChunkId& id, Instant deadline);
  Result<Blob> read_moved(const shard::Relocation& moved, replica::ReadChunk wanted,
                          Instant deadline, uint64_t whole);

  Runtime& runtime_;
  ShardClient& shards_;
  ChunkClient& chunks_;
  const RemoteRequests& remotes_;
  // By shard and body. It saves the next chunks of a download the search.
  std::map<std::pair<uint32_t, uint64_t>, Moved> recent_;
  Instant recent_until_{};
};

}  // namespace drumlin::router
