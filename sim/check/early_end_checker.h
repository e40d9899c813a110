// EarlyEndChecker: judges the times by which things end against the true time. The earliest time in
// an entry, and the instant of a shard, may be ahead of it only by an error of the clocks that the
// nodes are allowed to believe (docs/GUARANTEES.md). Evaluates "early_end".
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "base/strong_id.h"
#include "replica/time/time_bounds.h"
#include "shard/time/log_time.h"
#include "sim/check/verdict.h"

namespace drumlin::sim {

// The settings of simulated nodes. Runs last for about a minute.
inline constexpr replica::TimeBounds::Options kClockSteps{.step_wait = 20s, .ordinary_stop = 100s};

class EarlyEndChecker {
 public:
  // How far a clock is ahead of the true time.
  struct Clock {
    Duration recent{};       // at most, in what nodes may still know of it
    Duration lasting{};      // at least, for so long that a step may have counted
    Duration like_a_stop{};  // as `recent`, of the errors up to like_a_stop()
  };
  // A node that starts takes an error of up to this size for a part of its stop.
  Duration like_a_stop() const;
  explicit EarlyEndChecker(Verdict& verdict) : verdict_(verdict) {}

  // `alone`: some node has no other clock to ask.
  void saw(const std::vector<Clock>& clocks, bool alone);
  // A node has no record of the time.
  void believes(const std::vector<Clock>& clocks);
  // `applied`: nothing if the shard's level has no bounds of time. REQUIRES: saw() was just called.
  void stamped(NodeId node, GroupId group, const shard::EntryTime& time,
               std::optional<shard::LogTime> applied, WallTime true_time);

 private:
  Verdict& verdict_;
  Duration believed_{};
  bool any_was_wrong_ = false;
  std::set<GroupId> unbounded_;  // had entries of an older level after a clock was wrong
};

}  // namespace drumlin::sim
