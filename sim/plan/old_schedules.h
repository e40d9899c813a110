// Up to release 0.2.0, two sites and shared hosts had a harness of their own, with lines that begin
// with "sites". Such plans still run, as ordinary ones.
#pragma once

#include <vector>

#include "base/status.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// The plan with the same clusters, commands and faults. REQUIRES: `old.rig` is "sites".
// kInvalidArgument names a line that is not understood.
Result<Plan> convert_old_schedule(const Plan& old);

// The plans that Plan::site_schedules, remote_schedules and host_schedules stand for.
std::vector<Plan> plans_of_old_counts(const Plan& plan);

}  // namespace drumlin::sim
