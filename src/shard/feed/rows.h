// Reading the rows of feeds (types.h).
#pragma once

#include <vector>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/backups/types.h"
#include "shard/consumers/types.h"
#include "shard/feed/types.h"
#include "shard/keys.h"
#include "shard/site/state.h"

namespace drumlin::shard {

Result<ConsumerList> read_consumers(const kv::View& view, const Keys& keys, uint64_t incarnation);

// Whether `trim` removes the oldest event of a partition.
bool is_trimmed(const Event& oldest, const BucketRow& row, const ConsumerList& consumers,
                const TrimFeed& trim);

// For the leader: the commands that bring all feeds within `limits`. Blocks for the disk. kCorrupt,
// kIo.
Result<std::vector<TrimFeed>> feeds_to_trim(const kv::View& view, const Keys& keys,
                                            const FeedLimits& limits, WallTime now);

// Whether one of the consumers is a backup that has not copied the body of this version.
bool backup_needs(const ConsumerList& consumers, const ObjectRecord& object);

// For the leader: releases the held bodies that no backup or standby needs, and those beyond
// `max_bytes` in a partition.
Result<std::vector<ReleaseHeld>> held_to_release(const kv::View& view, const Keys& keys,
                                                 const ShardSite& site, uint64_t max_bytes);

}  // namespace drumlin::shard
