// HangChecker: a node whose log has waited for a stalled disk for some seconds must say so, and
// must not be ready. Evaluates "hang".
#pragma once

#include <cstdint>
#include <map>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class HangChecker {
 public:
  HangChecker(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster) {}

  // The node's system drive has just begun to stall.
  void watch(uint32_t node);

 private:
  void look(uint32_t node);
  bool is_waiting(uint32_t node);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  std::map<uint32_t, Duration> waited_;  // by watched node
};

}  // namespace drumlin::sim
