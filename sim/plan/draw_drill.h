// Which drill an operator runs on the converged cluster at the end of a run (sim/workload/drills).
#pragma once

#include <cstdint>

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// A plan with a drill has its number as `operator_steps`. Other plans have more steps, or none.
enum class Drill : uint8_t {
  kNone,
  kAudit,     // nodes have an audit file during the whole run, and finally one cannot be written
  kServices,  // a key ring, a key server, an audit webhook and a declared set-up
  kCommands,  // dry runs, moves and balancing; joins and starts that must be refused
  kSecrets,   // the cluster's secret and root's key are changed
  kPorts,     // a client goes to each limit of a port, and beyond it
  kTimers,    // the delays and intervals that settings promise
};

// kNone if the plan is unsuitable for its drill, as it may be after shrinking or varying.
Drill drill_of(const Plan& plan);

// Gives some plans a drill, in the place of their other ways to end and of some operations.
// REQUIRES: all else is drawn.
void draw_drill(Rng rng, const Scenario& scenario, Plan& plan);

// For plans in which root needs buckets of its own.
void lift_bucket_limit(Plan& plan);

}  // namespace drumlin::sim
