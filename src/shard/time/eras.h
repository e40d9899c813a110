// Eras: ensure that a version or cursor from a lost history never matches in the new one.
//
// A shard can restart from an earlier state: after a restore, from copies of its directories, or
// after losing entries. Its log then has different entries under the same indexes, and the shard
// cannot detect that. But it always happens in a new term. So a version is the index of its entry
// plus a base, and the base rises twice in each term:
//
//   first entry    by one. That entry has no time, but must differ from a lost one of the old term
//   first command  so far that its version is its time in microseconds
//
// The entries with one base are an era. Index and base together identify an entry of one history.
// Before feature level 11 the base is 0. See decision 46.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/time.h"

namespace drumlin::shard {

struct Era {
  uint64_t first = 0;  // index of its first entry
  uint64_t base = 0;
  bool operator==(const Era&) const = default;
  void fields(auto& a) { a(first, base); }
};

// Consecutive eras of a shard, oldest first. The last one was current when they were read. Empty:
// the base has always been 0.
struct Eras {
  static constexpr size_t kKept = 512;  // by a shard; older cursors count as lost
  std::vector<Era> each;

  // nullopt: the entry is older than these eras.
  std::optional<uint64_t> base_at(uint64_t index) const;
  // Whether one of the commands up to `applied` has this version.
  bool has_version(uint64_t version, uint64_t applied) const;
  // The eras that had not ended before the entry at `index`.
  Eras from(uint64_t index) const;
  // Appends the eras of `later` that began after the last one here.
  void extend(const Eras& later);
  bool operator==(const Eras&) const = default;
  void fields(auto& a) { a(each); }
};

// The version that a term begins with at that time. 0: the time cannot be right.
uint64_t version_by_clock(WallTime time);

// A site that takes over begins so far above the versions of the other, and above the clock. That
// is 4.5 minutes, and covers the difference between the sites' clocks.
inline constexpr uint64_t kSiteVersionMargin = uint64_t{1} << 28U;

// The new base at the first command of a term, given its index and time. Never below `base`.
// `floor`: as in ShardSite.
uint64_t base_by_clock(uint64_t base, uint64_t index, WallTime time, uint64_t floor);

}  // namespace drumlin::shard
