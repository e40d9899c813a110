// Merges the readable rows of a shard's replicas, and its log, into the latest state that is known
// to be committed.
//
// The meta record of a state has the hash of all its rows (shard/state_hash.h), so a merge can
// prove that it is exact. The recovered states are taken oldest first: the log is replayed up to
// each, and then its rows replace the merged ones, except in its gaps. So a gap is filled from
// other replicas or from the log, and a mistake of a lenient replay stays inside the gaps.
//
// All calls block.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "salvage/logs.h"
#include "salvage/old_stores.h"
#include "salvage/shard_rows.h"

namespace drumlin::salvage {

// Here its keys have no shard and generation prefix.
using Gap = kv::DamagedStore::Gap;

// The readable rows of a shard in one store.
struct RecoveredState {
  struct Row {
    std::optional<std::string> value;
    bool certain = true;  // see kv::DamagedStore::Row
  };
  std::map<std::string, Row, std::less<>> rows;  // by key without shard and generation
  std::vector<Gap> gaps;
  std::optional<shard::State> state;  // of the meta record; it may be outdated in a gap
  LogIndex applied;                   // at least this entry was applied
  bool exact = false;
};

// The generation that was the shard's state in this store; nothing if there is none.
Result<std::optional<uint32_t>> generation_of(const OldStores::Store& store, uint32_t shard);
// Nothing if the store has no row of the shard's state.
Result<std::optional<RecoveredState>> read_recovered_state(const OldStores::Store& store,
                                                           uint32_t shard);

struct Merged {
  explicit Merged(uint32_t shard) : rows(shard) {}
  ShardRows rows;
  bool exact = true;
  // If it is not exact: the keys that no replica had, and the number of entries whose effects no
  // replica and no log had.
  std::vector<Gap> gaps;
  uint64_t lost_entries = 0;
};

struct MergeOptions {
  uint32_t shard = 0;
  bool only_voter = false;  // this node is: then every entry of the log is committed
  uint32_t level = 0;       // the feature level, if no meta record is left
  // Adds the rows of buckets that are missing, without which a replay would refuse their writes.
  std::function<Status(ShardRows&)> add_bucket_rows;
};
Result<Merged> merge(std::vector<RecoveredState> recovered, const ShardLog& log,
                     const MergeOptions& options);

}  // namespace drumlin::salvage
