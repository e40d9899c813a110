// Cut: where the logs of all shards ended at one instant (router/cut/short_cut.h).
//
// A write belongs to a cut if its entry does. A transaction belongs to it if it commits and all its
// Prepares do; the entry that finishes it may come later. Its keys are locked until then, so no
// other write of them lies in between.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/time.h"
#include "shard/site/state.h"
#include "shard/txn/types.h"

namespace drumlin::shard {

// A shard right after one entry.
struct ShardPosition {
  LogMark at;
  uint64_t settled = 0;   // no later entry writes an object whose version is this or less
  bool open = false;      // a transaction was prepared, and had not ended
  uint64_t revision = 0;  // these two: as in ShardSite
  SiteFeedState feed;
  uint64_t shown = 0;  // as in CopyState
  void fields(auto& a) { a(at, settled, open, revision, feed, shown); }
};

struct Cut {
  struct Shard {
    LogMark at;  // these three: as in ShardPosition
    uint64_t settled = 0;
    bool open = false;
    uint64_t newest = 0;  // as in SiteFeedState
    bool operator==(const Shard&) const = default;
    void fields(auto& a) { a(at, settled, open, newest); }
  };
  WallTime time{};  // of the instant, by the cluster's clocks
  std::vector<Shard> shards;
  uint64_t written = 0;  // these two: the sums of SiteFeedState's
  uint64_t changes = 0;
  bool operator==(const Cut&) const = default;

  std::vector<uint64_t> indexes() const {
    std::vector<uint64_t> out;
    out.reserve(shards.size());
    for (const Shard& each : shards)
      out.push_back(each.at.index);
    return out;
  }
  bool covers(const std::vector<PreparedAt>& entries) const {
    return std::ranges::all_of(entries, [this](const PreparedAt& each) {
      return each.shard < shards.size() && each.index <= shards[each.shard].at.index;
    });
  }
  bool covers(const Cut& other) const {
    return std::ranges::equal(shards, other.shards, [](const Shard& ours, const Shard& theirs) {
      return ours.at.index >= theirs.at.index;
    });
  }
  void fields(auto& a) { a(time, shards, written, changes); }
};

// Whether the changes of an entry after the cut belong to it. `prepared`: the participants of the
// transaction that the entry ends; none for another entry. `cut`: Cut::indexes().
inline bool is_late_part_of(const std::vector<uint64_t>& cut,
                            const std::vector<PreparedAt>& prepared) {
  return !prepared.empty() && std::ranges::all_of(prepared, [&](const PreparedAt& each) {
    return each.shard < cut.size() && each.index <= cut[each.shard];
  });
}

// Whether a reader must go on beyond a cut that ends at `until`. `oldest`: Locks::oldest().
inline bool has_open_prepare(uint64_t oldest, uint64_t until) {
  return oldest != 0 && oldest <= until;
}

}  // namespace drumlin::shard
