#include "sim/check/early_end_checker.h"

#include <fmt/format.h>

#include <algorithm>

namespace drumlin::sim {
namespace {

// A small step, and the error with which a node reads other clocks.
constexpr Duration kAlwaysBelieved = replica::TimeBounds::kSmallStep + 2s;

}  // namespace

Duration EarlyEndChecker::like_a_stop() const {
  return believed_ + kClockSteps.ordinary_stop + kAlwaysBelieved;
}

void EarlyEndChecker::saw(const std::vector<Clock>& clocks, bool alone) {
  std::vector<Duration> lasting;
  for (const Clock& clock : clocks) {
    lasting.push_back(clock.lasting);
    any_was_wrong_ = any_was_wrong_ || std::chrono::abs(clock.recent) > 2s;
    believed_ = std::max(believed_, clock.like_a_stop);
  }
  // The median of a majority needs two clocks.
  std::ranges::sort(lasting, std::greater<>());
  believed_ = std::max(believed_, lasting.at(alone || lasting.size() == 1 ? 0 : 1));
}

void EarlyEndChecker::believes(const std::vector<Clock>& clocks) {
  for (const Clock& clock : clocks)
    believed_ = std::max(believed_, clock.recent);
}

void EarlyEndChecker::stamped(NodeId node, GroupId group, const shard::EntryTime& time,
                              std::optional<shard::LogTime> applied, WallTime true_time) {
  if (!applied) {
    if (any_was_wrong_) unbounded_.insert(group);
    return;
  }
  verdict_.evaluated("early_end");
  const auto judge = [&](const char* what, WallTime used) {
    if (used - true_time <= believed_ + kAlwaysBelieved) return;
    verdict_.safety("early_end",
                    fmt::format("node {}, shard {}: {} is {} s ahead of the true time, and the "
                                "clocks may be believed up to {} s",
                                node.value(), group.value(), what, to_seconds(used - true_time),
                                to_seconds(believed_)));
  };
  judge("the earliest time of an entry", time.earliest());
  if (unbounded_.contains(group)) return;
  judge("the instant of an entry", time.instant());
  judge("the applied instant", applied->instant);
}

}  // namespace drumlin::sim
