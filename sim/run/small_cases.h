// Searches a small case of transactions completely (sim/rigs/txn/enumerate.h), and reports a
// failure as a run does.
#pragma once

#include <string>
#include <vector>

#include "sim/plan/plan.h"
#include "sim/rigs/txn/enumerate.h"
#include "sim/run/run.h"

namespace drumlin::sim {

// The report of a failure has its schedule, shrunk.
Report search_case(const SmallCase& small, SearchProgress& progress);

// The plan that plays only this schedule of transactions.
Plan plan_of_transactions(std::vector<std::string> schedule);

}  // namespace drumlin::sim
