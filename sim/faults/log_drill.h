// The drill `damaged_log`: damages the log of one node of a calm cluster, in ways that a flipped
// bit at a random place hardly ever does. The node must return without an operator.
//
// Violations ("damage"): the node does not return; a single node whose store has all entries counts
// some as lost.
#pragma once

#include "sim/cluster/cluster.h"
#include "sim/faults/faults.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

// Returns whether it has disturbed the cluster, which must then converge again. Leaves plans alone
// that lose other data. REQUIRES: all nodes are running and have converged.
bool run_log_drill(World& world, const Plan& plan, Cluster& cluster, FaultDriver& faults);

}  // namespace drumlin::sim
