// Draws the steps of a plan with a standby or remotes: episodes, each with a task of the operator
// and faults around it.
#pragma once

#include <string>
#include <vector>

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

std::vector<std::string> draw_site_steps(Rng rng, const Plan& plan);

}  // namespace drumlin::sim
