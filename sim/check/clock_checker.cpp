#include "sim/check/clock_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace drumlin::sim {
namespace {

// Half a second for a clock's offset from the median, and the rest for network latency.
constexpr Duration kTolerated = 2s;
// A node may still reach a majority for this long after the simulator's last check.
constexpr Duration kStillHeard = 2s;

ClockChecker::Errors range_of(const std::vector<ClockChecker::Errors>& clocks) {
  ClockChecker::Errors out = clocks.front();
  for (const ClockChecker::Errors& clock : clocks)
    out = {std::min(out.min, clock.min), std::max(out.max, clock.max)};
  return out;
}

std::vector<EarlyEndChecker::Clock> ahead_of(const std::vector<ClockChecker::Errors>& clocks) {
  std::vector<EarlyEndChecker::Clock> out;
  out.reserve(clocks.size());
  for (const ClockChecker::Errors& clock : clocks)
    out.push_back({clock.max, clock.lasting, clock.like_a_stop});
  return out;
}

}  // namespace

void ClockChecker::stamped(NodeId node, GroupId group, const shard::EntryTime& time, size_t clocks,
                           std::optional<shard::LogTime> applied) {
  goes_by(node, time.stamp, clocks);
  early_ends_.stamped(node, group, time, applied, now_());
}

void ClockChecker::believes_clocks() {
  early_ends_.believes(ahead_of(errors_()));
}

void ClockChecker::knows_members(NodeId node, size_t members) {
  // The earlier majority was one of other nodes.
  if (std::exchange(members_[node], members) != members) confirmed_.erase(node);
}

void ClockChecker::goes_by(NodeId node, WallTime time, size_t clocks) {
  const std::vector<Errors> errors = errors_();
  early_ends_.saw(ahead_of(errors),
                  members_.empty() || std::ranges::any_of(members_, [](const auto& each) {
                    return each.second <= 1;
                  }));
  const Duration ahead = time - now_();
  const size_t members = members_.contains(node) ? members_.at(node) : errors.size();
  if (2 * clocks <= members) return judge_minority(node, ahead, errors);
  verdict_.evaluated("clock");
  std::vector<Duration> min;
  std::vector<Duration> max;
  for (const Errors& clock : errors) {
    min.push_back(clock.min);
    max.push_back(clock.max);
  }
  std::sort(min.begin(), min.end());
  std::sort(max.begin(), max.end(), std::greater<>());
  // This many of the clocks that were asked differ more than the median, on either side.
  const size_t beyond = (clocks - 1) / 2;
  if (ahead >= min[beyond] - kTolerated && ahead <= max[beyond] + kTolerated) return;
  verdict_.safety(
      "clock",
      fmt::format("node {} goes by a time that is {} s ahead of the true one, and has asked {} "
                  "clocks: their median is ahead by {} to {} s",
                  node.value(), to_seconds(ahead), clocks, to_seconds(min[beyond]),
                  to_seconds(max[beyond])));
}

void ClockChecker::confirmed(NodeId node) {
  confirmed_[node] = {now_(), range_of(errors_())};
}

void ClockChecker::judge_minority(NodeId node, Duration ahead, const std::vector<Errors>& errors) {
  const auto found = confirmed_.find(node);
  if (found == confirmed_.end()) return;
  auto& [at, clocks] = found->second;
  if (now_() - at < kStillHeard) {
    const Errors now = range_of(errors);
    clocks = {std::min(clocks.min, now.min), std::max(clocks.max, now.max)};
    return;
  }
  verdict_.evaluated("clock");
  if (ahead >= clocks.min - kTolerated && ahead <= clocks.max + kTolerated) return;
  verdict_.safety(
      "clock",
      fmt::format("node {} hears no majority of the clocks, and goes by a time that is "
                  "{} s ahead of the true one: the last majority was ahead by {} to {} s",
                  node.value(), to_seconds(ahead), to_seconds(clocks.min), to_seconds(clocks.max)));
}

}  // namespace drumlin::sim
