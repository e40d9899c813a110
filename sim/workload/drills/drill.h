// Drills: an operator tries what the manual promises, on a cluster that has converged and has no
// other fault or client. So each answer can be compared with the only right one. Violations are of
// the checker "drill". sim/plan/draw_drill.h says which plans have which.
#pragma once

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

// Runs the world until the plan's drill is over. Returns whether there was a drill. Afterwards the
// nodes may have other settings, and refuse the other clients. `present`: the nodes that run.
bool run_drill(World& world, const Plan& plan, Cluster& cluster, Cluster::Nodes present);

}  // namespace drumlin::sim
