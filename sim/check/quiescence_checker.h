// QuiescenceChecker: checks that nodes become idle once clients and faults have ended. Gauges of
// requests, queues, memory and snapshots must return to zero, which finds resources that leak after
// an error.
//
// Nodes always do some background work, so each gauge must be seen at zero once, not all of them at
// the same time.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "observe/metrics.h"

namespace drumlin::sim {

// A consumer group whose name begins with this leaves changes unacknowledged.
inline constexpr std::string_view kIdleConsumer = "idle";

class QuiescenceChecker {
 public:
  // Forgets which gauges have been seen at zero.
  void begin() { seen_.clear(); }
  // The nodes of paired sites record a new moment all the time.
  void allow_steady_writes() { has_steady_writes_ = true; }
  // Samples the gauges of one boot of a node. Returns the name and value of a gauge that has not
  // yet been zero; empty if there is none.
  std::string above(uint64_t node, uint64_t boot, const observe::Metrics& metrics);
  // The same for a value that is not a metric.
  std::string above(uint64_t node, uint64_t boot, const std::string& name, double value);

 private:
  std::map<std::pair<uint64_t, uint64_t>, std::set<std::string>> seen_;  // by node and boot
  bool has_steady_writes_ = false;
};

}  // namespace drumlin::sim
