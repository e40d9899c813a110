// The end of a run with Plan::survivor, if the cluster has changed since its first start. All other
// disks are lost, and the survivor becomes a cluster of its own (node/recovery/new_cluster.h).
//
// Violations ("survivor"):
//
//   - the command refuses a disk with all shards, or accepts one that lacks some;
//   - a user or object is gone or changed; large objects only if coding was never used;
//   - afterwards the node takes no new bucket or object (liveness).
#pragma once

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// Runs the world. REQUIRES: all nodes have converged, and the history has been judged.
void run_survivor_drill(World& world, const Plan& plan, Cluster& cluster);

}  // namespace drumlin::sim
