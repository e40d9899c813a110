// BodyReader: reads chunks of large bodies, wherever they are: with the replicas, or in a tier
// (shard/tiers/types.h).
//
// A relocation is deleted with its version, days before its object in the tier. So the reader keeps
// the relocations that running downloads need, and uses them once the shard has none.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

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

  // As ChunkClient::read(). kCorrupt also if a tier has lost the body. A tier may take longer than
  // the deadline for as long as it sends. `in_part`: the caller will use only some of these bytes.
  Result<Blob> read(const replica::ReadChunk& wanted, Instant deadline, uint64_t whole = 0,
                    bool in_part = false);

  // These parts of an object in a tier are about to be read. They stay readable after the object's
  // deletion, until none of them is read for a minute. That holds for as many as can be looked up
  // soon, and fit a limit on memory. Yields.
  void expect(uint32_t shard, const shard::BodyId& object,
              const std::vector<shard::ObjectPart>& parts, Instant deadline);

 private:
  using Moved = std::shared_ptr<const shard::Relocation>;
  using Name = std::pair<uint32_t, uint64_t>;  // a shard, and a body or the index of an object
  struct Expected {
    Moved moved;
    Name object;
  };
  Result<shard::Relocations> read_rows(uint32_t shard, const shard::ReadRelocations& query,
                                       Instant deadline);
  Moved note_read(const Name& body);
  void forget_old();
  Result<Moved> find_moved(const replica::ChunkId& id, Instant deadline);
  Result<Blob> read_moved(const shard::Relocation& moved, replica::ReadChunk wanted,
                          Instant deadline, uint64_t whole, bool in_part);

  Runtime& runtime_;
  ShardClient& shards_;
  ChunkClient& chunks_;
  const RemoteRequests& remotes_;
  std::map<Name, Moved> recent_;  // it saves the next chunks of a download the search
  std::map<Name, Expected> expected_;
  size_t expected_bytes_ = 0;
  std::map<Name, Instant> read_at_;  // of the objects in `expected_`
  Instant forget_at_{};
};

}  // namespace drumlin::router
