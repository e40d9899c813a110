// Merge: combines the changes of several partitions into one stream.
//
// A transaction finishes at a different time in each of its shards, so two partitions may order the
// same transactions differently. To keep a transaction's changes together, the stream delivers some
// entries early, and lists them in Position::ahead. The changes of one key always stay in order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "feed/position.h"
#include "feed/window.h"

namespace drumlin::feed {

// While a position lists this many entries, transactions are divided, so that cursors stay short.
inline constexpr size_t kMaxAhead = 500;

struct Merged {
  std::vector<Change> changes;
  // Partitions that may have the rest of a transaction after the fetched changes.
  std::set<uint32_t> awaited;
};

// Takes `limit` changes, or more to complete an entry or a transaction, the earliest first, and
// advances the position past them. `shards` has the shard of each partition. Stops at a transaction
// that may continue in a partition that has `more`, unless the caller cannot read further and sets
// `divide`. Takes fewer than `limit` once their objects have `max_object_bytes` together.
Merged merge(std::span<const PartitionChanges> partitions, std::span<const uint32_t> shards,
             size_t limit, bool divide, Position& position, uint64_t max_object_bytes = UINT64_MAX);

// By partition: the entries beyond its last one that the changes of others name as a Prepare.
// Either that partition was read too early, or its shard has lost them. Leaves out the changes that
// are dated within `recent` of `now`.
std::map<uint32_t, std::set<uint64_t>> unseen_prepares(std::span<const PartitionChanges> partitions,
                                                       std::span<const uint32_t> shards,
                                                       WallTime now, Duration recent);

}  // namespace drumlin::feed
