// LeadershipLog: one line in the node's log for all elections of a moment. Shards hold their
// elections together, at a start and when a node is lost, so a line for each would hide all others.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "observe/log.h"

namespace drumlin::replica {

class LeadershipLog {
 public:
  static constexpr Duration kQuiet = 1s;     // without a change, after which the line is written
  static constexpr Duration kLongest = 10s;  // from the first change to the line

  // `log` must outlive it.
  explicit LeadershipLog(const observe::Log& log) : log_(log) {}

  // At each tick. `leads`: for each shard of the node, always in the same order.
  void look(Instant now, const std::vector<bool>& leads);

 private:
  const observe::Log& log_;
  std::vector<bool> leads_;
  // Since the last line:
  size_t won_ = 0;
  size_t lost_ = 0;
  std::optional<Instant> first_change_;
  Instant last_change_{};
};

}  // namespace drumlin::replica
