// explain: runs a plan, and writes the page that explains the run (sim/explain).
#pragma once

#include <string>

#include "sim/cli/children.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// Prints the run's report, and returns its exit code; kExitUsage if `out` cannot be written.
int explain(const Plan& plan, const std::string& replay, const std::string& out,
            const Limits& limits, bool prints_json);

}  // namespace drumlin::sim
