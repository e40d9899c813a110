// KeptRelocations: below the feature level kPins, a relocation (shard/tiers/types.h) is deleted
// with its version, days before its object in the tier. This class keeps those that running
// downloads need, for use once the shard has none.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "router/shard_client.h"
#include "shard/tiers/types.h"

namespace drumlin::router {

class KeptRelocations {
 public:
  // Both must outlive it.
  KeptRelocations(Runtime& runtime, ShardClient& shards) : runtime_(runtime), shards_(shards) {}

  // These parts of an object in a tier are about to be read. They stay readable after the object's
  // deletion, until none of them is read for a minute. That holds for as many as can be looked up
  // soon, and fit a limit on memory. Yields.
  void keep(uint32_t shard, const shard::BodyId& object,
            const std::vector<shard::ObjectPart>& parts, Instant deadline);
  // Returns the relocation that is kept for the body, if any.
  std::shared_ptr<const shard::Relocation> note_read(uint32_t shard, uint64_t body);
  void forget_old();

 private:
  using Name = std::pair<uint32_t, uint64_t>;  // a shard, and a body or the index of an object
  struct Kept {
    std::shared_ptr<const shard::Relocation> row;
    Name object;
  };

  Runtime& runtime_;
  ShardClient& shards_;
  std::map<Name, Kept> kept_;
  size_t kept_bytes_ = 0;
  std::map<Name, Instant> read_at_;  // of the objects in `kept_`
};

}  // namespace drumlin::router
