// BodyReader: reads chunks of large bodies, wherever they are: with the replicas, or in a tier
// (shard/tiers/types.h).
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "router/feature_levels.h"
#include "router/objects/chunk_client.h"
#include "router/objects/older_levels/kept_relocations.h"
#include "router/remote_service.h"
#include "router/shard_client.h"

namespace drumlin::router {

// Yields.
Result<shard::Relocations> read_relocations(ShardClient& shards, uint32_t shard,
                                            const shard::ReadRelocations& query, Instant deadline);
inline bool has_left_its_place(const shard::Relocation& row) {
  return row.stored || row.local != row.body.number;
}

class BodyReader {
 public:
  // All references must outlive it.
  BodyReader(Runtime& runtime, ShardClient& shards, ChunkClient& chunks,
             const RemoteRequests& remotes, const FeatureLevels& levels)
      : runtime_(runtime),
        shards_(shards),
        chunks_(chunks),
        remotes_(remotes),
        levels_(levels),
        kept_(runtime, shards) {}

  // As ChunkClient::read(). kCorrupt also if a tier has lost the body. A tier may take longer than
  // the deadline for as long as it sends. `in_part`: the caller will use only some of these bytes.
  Result<Blob> read(const replica::ReadChunk& wanted, Instant deadline, uint64_t whole = 0,
                    bool in_part = false);

  // As KeptRelocations::keep(), unless pins do that. Yields.
  void expect(uint32_t shard, const shard::BodyId& object,
              const std::vector<shard::ObjectPart>& parts, Instant deadline);

 private:
  using Moved = std::shared_ptr<const shard::Relocation>;
  using Name = std::pair<uint32_t, uint64_t>;  // a shard and a body
  void forget_old();
  Result<Moved> find_moved(const replica::ChunkId& id, Instant deadline);
  Result<Blob> read_moved(const shard::Relocation& moved, replica::ReadChunk wanted,
                          Instant deadline, uint64_t whole, bool in_part);

  Runtime& runtime_;
  ShardClient& shards_;
  ChunkClient& chunks_;
  const RemoteRequests& remotes_;
  const FeatureLevels& levels_;
  KeptRelocations kept_;
  std::map<Name, Moved> recent_;  // it saves the next chunks of a download the search
  Instant forget_at_{};
};

}  // namespace drumlin::router
