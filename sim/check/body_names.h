// Checks the names that `verify` and the log would give to damaged small bodies.
#pragma once

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// The first piece of each object's inline body must lead to that object, also where one entry has
// brought several bodies. Evaluates "body_names". No simulated time passes.
void check_body_names(Cluster& cluster);

}  // namespace drumlin::sim
