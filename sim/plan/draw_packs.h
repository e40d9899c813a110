// Adds the packing of small bodies to a plan of any kind.
#pragma once

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// Packs are large bodies, so they need no allowance of their own among the faults. `shared`: the
// plan whose holds apply to this cluster. REQUIRES: the rest of the plan has been drawn.
void draw_packs(Rng rng, const Scenario& scenario, Plan& plan, Plan& shared);
// Whether the plan may have a Plan::pack_drill.
bool suits_pack_drill(const Plan& plan);

}  // namespace drumlin::sim
