// SecretChange: an operator who changes the cluster's secret as docs/SECRETS.md says, in two rounds
// of restarts. It waits for each node to run again, because a node must do both steps.
//
// The change may stop at any point, because nodes of neighbouring steps must work together for any
// time. The checkers of liveness notice nodes that refuse each other.
#pragma once

#include <cstdint>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class SecretChange {
 public:
  SecretChange(World& world, Cluster& cluster) : world_(world), cluster_(cluster) {}

  // False if the fault is of another kind. Only the first change of a run has an effect.
  bool strike(const Fault& fault);
  void end() { ended_ = true; }

 private:
  void await_all_nodes();
  // `turn`: counts the nodes of both rounds, from 0.
  void reconfigure(uint32_t turn);
  void await_restart(uint32_t turn, uint64_t boots);
  uint32_t node_of(uint32_t turn) const { return 1 + (first_ - 1 + turn) % cluster_.nodes(); }

  World& world_;
  Cluster& cluster_;
  uint32_t first_ = 0;  // 0: no change has begun
  Duration pause_{};
  bool ended_ = false;
};

}  // namespace drumlin::sim
