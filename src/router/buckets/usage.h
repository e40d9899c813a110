// The usage of buckets: the sums of the counters in their partitions.
#pragma once

#include <vector>

#include "router/shard_client.h"
#include "store/objects.h"

namespace drumlin::router {

// Includes every write that was answered before the call. REQUIRES: `buckets` ascend by name.
// Errors as store::ListUsage's. Yields.
Result<store::UsageListing> measure_usage(Runtime& runtime, ShardClient& shards,
                                          std::vector<shard::BucketRecord> buckets,
                                          Instant deadline);

}  // namespace drumlin::router
