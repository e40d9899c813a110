// LogTime: the time of a shard. It is derived from the times in the log, so all replicas agree on
// it. It has two clocks, which differ only after the nodes' clocks have jumped:
//
//   date     shown to clients: Last-Modified, creation times. Follows a jump forward at once, and
//            falls only when a leader corrects it
//   instant  measures ages. Falls only at a standby. It follows elapsed time, and a jump forward
//            only when that counts (replica/time/time_bounds.h)
//
// A correction is a separate command (CorrectTime), so entries of earlier releases keep their
// meaning. See decision 112.
#pragma once

#include <algorithm>

#include "base/time.h"

namespace drumlin::shard {

// What an entry has besides its timestamp, after a clock has jumped. Otherwise it is empty, and the
// timestamp stands for both times.
struct TimeDoubt {
  WallTime earliest{};  // that the true time can be
  WallTime instant{};   // as the leader has measured it
  bool operator==(const TimeDoubt&) const = default;
  void fields(auto& a) { a(earliest, instant); }
};

struct EntryTime {
  WallTime stamp{};
  TimeDoubt doubt = {};

  bool has_doubt() const { return doubt != TimeDoubt(); }
  WallTime earliest() const { return has_doubt() ? doubt.earliest : stamp; }
  WallTime instant() const { return has_doubt() ? doubt.instant : stamp; }
};

struct LogTime {
  // A date that is ahead by up to this much is not corrected. All replicas must use the same value.
  static constexpr Duration kTolerated = 10s;

  WallTime date{};
  WallTime instant{};

  // Advances to an entry's time. Leaders' clocks differ, so that may be in the past. `corrects`:
  // the date is set back if it is more than kTolerated ahead.
  void pass(const EntryTime& entry, bool corrects) {
    date = next_date(entry.stamp, corrects);
    instant = std::max(instant, entry.instant());
  }
  // The same at a standby. Its expiries are instants of the primary, so an error of its own clocks
  // must leave no trace: after a switch it would shorten every life.
  void pass_at_standby(const EntryTime& entry, bool corrects) {
    date = next_date(entry.stamp, corrects);
    const WallTime earliest = entry.earliest();
    instant = instant - earliest > kTolerated ? earliest : std::max(instant, earliest);
  }
  // As pass(), below the level kTimeBounds, where each rise of the date counts as elapsed time.
  // An instant that is ahead runs slower by a 16th, until the date has caught up.
  void pass_at_older_level(WallTime stamp, bool corrects) {
    const WallTime next = next_date(stamp, corrects);
    const Duration passed = std::max(next - date, Duration(0));
    date = next;
    instant = std::max(instant + (passed - passed / kSlewDivisor), date);
  }

  // What turns a date into an instant, and back. Zero unless the date has been corrected.
  Duration ahead() const { return std::max(instant - date, Duration(0)); }

  bool operator==(const LogTime&) const = default;

 private:
  static constexpr int kSlewDivisor = 16;

  WallTime next_date(WallTime stamp, bool corrects) const {
    return corrects && date - stamp > kTolerated ? stamp : std::max(date, stamp);
  }
};

}  // namespace drumlin::shard
