// The ranges of a plan's numbers; part of Plan::decode().
#pragma once

#include "sim/plan/plan.h"

namespace drumlin::sim {

// Whether a run can follow the plan: its faults and operations name nodes, shards and buckets that
// it has, and its settings fit together. If not, says what is wrong.
Status check_limits(const Plan& plan);

}  // namespace drumlin::sim
