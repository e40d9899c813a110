// Chooses the node that should lead each shard. Pure, so all nodes agree without messages.
#pragma once

#include <vector>

#include "placement/planner.h"

namespace drumlin::placement {

// One of the replicas of each shard. The numbers of shards per node are as equal as the table
// allows. Consecutive shards, which hold the partitions of a bucket, mostly get different nodes.
std::vector<NodeId> preferred_leaders(const ShardTable& table);

}  // namespace drumlin::placement
