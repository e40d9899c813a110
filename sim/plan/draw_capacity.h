// The data drives and the erasure coding of a seed's plan; part of generate().
#pragma once

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// Gives half of the plans data drives or coding, with their faults; all plans if the scenario's
// faults begin with "capacity". May enlarge the core. REQUIRES: the rest of the plan has been
// drawn.
void draw_capacity(Rng rng, const Scenario& scenario, Plan& plan);
// The same without faults of drives, for a plan with an oracle.
void draw_drives_and_coding(Rng rng, const Scenario& scenario, Plan& plan);

// Whether every body of the plan must survive. At most one node may lose files, or stay away from a
// cluster with coded bodies.
bool capacity_within_budget(const Plan& plan);

// Whether a fault destroys body files, or hides them for a while.
bool loses_files(const Plan& plan);

}  // namespace drumlin::sim
