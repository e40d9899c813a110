// ClockChecker: compares the time that each node uses with the true time. Unlike a node, it knows
// the error of every clock, now and in the last few seconds. Evaluates "clock".
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/strong_id.h"
#include "base/time.h"
#include "sim/check/early_end_checker.h"
#include "sim/check/verdict.h"

namespace drumlin::sim {

class ClockChecker {
 public:
  // The smallest and largest error of a clock within the last kMemory.
  struct Errors {
    Duration min{};
    Duration max{};
    Duration lasting{};      // the smallest within the last kLasting
    Duration like_a_stop{};  // the largest of those up to like_a_stop()
  };
  // A node's knowledge of other clocks may be this old.
  static constexpr Duration kMemory = 8s;
  // So a step may count after the clocks have shown it for only this long.
  static constexpr Duration kLasting = kClockSteps.step_wait - kMemory;

  ClockChecker(Verdict& verdict, std::function<WallTime()> now,
               std::function<std::vector<Errors>()> errors)
      : verdict_(verdict), now_(std::move(now)), errors_(std::move(errors)) {}

  // Checks the time that the node uses after asking `clocks` clocks, including its own: it must be
  // a possible median of that many clocks. A node that reaches only a minority of the clocks must
  // follow the last time that a majority confirmed.
  void goes_by(NodeId node, WallTime time, size_t clocks);
  // The same for the time of an entry, which EarlyEndChecker judges too.
  void stamped(NodeId node, GroupId group, const shard::EntryTime& time, size_t clocks,
               std::optional<shard::LogTime> applied);
  void believes_clocks();
  Duration like_a_stop() const { return early_ends_.like_a_stop(); }
  // Records the size of the cluster that the node knows, which decides what a majority is.
  void knows_members(NodeId node, size_t members);
  // Records that a majority of the clocks agrees with the node's time.
  void confirmed(NodeId node);
  // A restarted node has lost its confirmed time.
  void started(NodeId node) { confirmed_.erase(node); }

 private:
  struct Confirmed {
    WallTime at;
    Errors clocks;  // the range of all clocks' errors at that time
  };
  void judge_minority(NodeId node, Duration ahead, const std::vector<Errors>& errors);

  Verdict& verdict_;
  EarlyEndChecker early_ends_{verdict_};
  std::map<NodeId, Confirmed> confirmed_;
  std::map<NodeId, size_t> members_;
  std::function<WallTime()> now_;
  std::function<std::vector<Errors>()> errors_;  // of all nodes
};

}  // namespace drumlin::sim
