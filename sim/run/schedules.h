// Runs a plan's schedules (sim/rigs/rig.h), before the simulated cluster starts.
#pragma once

#include "sim/plan/plan.h"
#include "sim/run/run.h"

namespace drumlin::sim {

// Plays the plan's own schedule, if any, and those drawn from its seed, up to the first failure.
// The report has each rig's number of checks; its events and probes are those of the rig of sites.
Report play_schedules(const Plan& plan, const RunOptions& options);

}  // namespace drumlin::sim
