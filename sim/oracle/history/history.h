// The end of a run with a Plan::history: machines are lost, replaced and come back (steps.h), while
// clients work through all of them. Clients and operator use only the S3 and admin APIs.
//
//   register   a read does not return the last acknowledged write, or a concurrent or unanswered
//              one. Only writes from before an accepted loss may be missing
//   admission  an empty disk serves in the place of one that no operator has given up
//   aside      a node sets a copy aside, although no disk ever goes back in time
//   procedure  the commands of the manual do not lead to a healthy cluster (liveness)
//
// Machines that were given up with an accepted loss are not judged: see FleetDisk::split_off. The
// checkers of the replicas stay attached until a loss is accepted, or a disk follows its successor.
#pragma once

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// Runs the world, which must not run afterwards. REQUIRES: all nodes have converged.
void run_history(World& world, const Plan& plan, Cluster& cluster);

}  // namespace drumlin::sim
