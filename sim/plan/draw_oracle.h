// Plans with an oracle (sim/oracle); part of generate().
//
// The damage budget does not apply to them. Their faults come in incidents: drives and nodes go
// away together, and an operator changes members, drives or coding at that very time.
#pragma once

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// Whether the seed's plan has an oracle. If so, it gets a scenario with sizes that suit one.
bool choose_oracle(Rng rng, Scenario& scenario);
// REQUIRES: the faults of processes, disks and networks have been drawn.
void draw_oracle(Rng rng, const Scenario& scenario, Plan& plan);
// Lets the operator of such plans repair some of the others at their very end.
void draw_final_repair(Rng rng, const Scenario& scenario, Plan& plan);
// Whether the oracle knows all that the plan's faults can destroy.
bool oracle_sees_all(const Plan& plan);

}  // namespace drumlin::sim
