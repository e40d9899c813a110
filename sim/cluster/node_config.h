// The settings of a simulated node, as its plan chooses them.
#pragma once

#include <cstdint>

#include "node/node.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

node::Config make_config(const Plan& plan, uint32_t site, uint32_t node);

}  // namespace drumlin::sim
