// Runs a plan with a script (sim/plan/script.h), with the checkers of any simulated cluster.
//
//   prepare  the nodes start, the keys are created, and a standby gets its copy. Node 1 comes to
//            lead shard 0, node 2 shard 1, and so on. The script's times count from the next whole
//            second
//   clock    the actions are taken. A missing rule is missing from here on
//   end      the simulator ends all faults, starts all nodes and replaces lost disks. Then every
//            replica must catch up, and every key be readable
//
// A message between nodes takes 10 ms, so that a reader can follow it, and carries one entry. Until
// the time of a line, a run is the same with and without that line.
#pragma once

#include <vector>

#include "sim/run/run.h"

namespace drumlin::sim {

// As run().
Report run_script(const Plan& plan, const RunOptions& options,
                  std::vector<Trace::Entry>* trace_out);

}  // namespace drumlin::sim
