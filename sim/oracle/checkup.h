// The checkup of a cluster that has converged. Each number and condition that a node shows then
// has one right value, which the simulator knows from its own records and disks.
// Unlike ClaimChecker, this also finds false alarms, and a refusal to stop that never ends.
//
// Violation ("checkup"): status, health, metrics, probes, can-stop, or the views of the cluster,
// its copies, drives and coding still differ from the truth after all their caches have expired.
#pragma once

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// Asks one of the nodes that are `present`; the others are dead or isolated. Runs the world.
// REQUIRES: these nodes have converged.
void run_checkup(World& world, const Plan& plan, Cluster& cluster, Cluster::Nodes present);

}  // namespace drumlin::sim
