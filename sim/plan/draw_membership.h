// The changes of membership in a seed's plan; part of generate().
#pragma once

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// Lets a fifth of the plans grow and shrink their cluster, or all if the scenario's faults begin
// with "membership". Removes the faults that such a cluster need not survive. REQUIRES: the rest of
// the plan has been drawn.
void draw_membership(Rng rng, const Scenario& scenario, Plan& plan);

// Whether a plan that changes members must end with a working cluster. Data may be damaged, or a
// node stay away, only if there are three copies at all times.
bool membership_within_budget(const Plan& plan);

}  // namespace drumlin::sim
