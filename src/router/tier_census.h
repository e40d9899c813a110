// Which objects of a cluster depend on a tier.
#pragma once

#include <string>
#include <vector>

#include "router/shard_client.h"

namespace drumlin::router {

struct TierCensus {
  uint64_t bodies = 0;              // that the tier stores, or that wait for it
  std::vector<std::string> owners;  // of some of them, as "bucket/key"
  void fields(auto& a) { a(bodies, owners); }
};

// Asks all shards. Yields. kUnavailable: one does not answer.
Result<TierCensus> take_census(Runtime& runtime, ShardClient& shards, const std::string& tier,
                               Instant deadline);

}  // namespace drumlin::router
