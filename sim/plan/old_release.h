// The release that the nodes of Plan::old_nodes run until they are upgraded.
#pragma once

#include <cstdint>

#include "sim/plan/plan.h"

namespace drumlin::sim {

// Its feature level: 0, unless the plan uses features that the first release lacks.
uint32_t old_feature_level(const Plan& plan);
// Whether some nodes begin with the first release, which has neither tags nor transactions.
bool has_first_release(const Plan& plan);

}  // namespace drumlin::sim
