// The end of a run with Plan::pack_drill. A client has small objects packed, on full system drives
// or while a replica moves. It reads them from slow and cold drives, also during repacking, and
// deletes them. Violations ("pack_drill"):
//
//   - an object is not packed when `packing on --now` has ended, or a compaction leaves waste;
//   - a GET fails, or has other bytes than its range;
//   - a write to the shard waits for the data drive from which a packed body is being read;
//   - salvage does not rebuild a lost kind of row (lost_pack_rows.h);
//   - a step does not end (liveness).
#pragma once

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// Runs the world. Returns whether the drill has run and passed: then the cluster must converge
// again. REQUIRES: all nodes have converged, and the history has been judged.
bool run_pack_drill(World& world, const Plan& plan, Cluster& cluster);

}  // namespace drumlin::sim
