// Rows that the leader of a shard removes in the background.
#pragma once

#include <vector>
#include "kv/api/kv.h"
#include "shard/command.h"
#include "shard/keys.h"

namespace drumlin::shard {

// Commands that remove old events, held bodies and entries of deleted indexes. Propose each until
// its reply is not kCut. Blocks for the disk. kCorrupt, kIo.
Result<std::vector<Payload>> upkeep_of(const kv::View& view, const Keys& keys,
                                       const ShardSite& site, const FeedLimits& limits,
                                       WallTime now);

}  // namespace drumlin::shard
