// Draws schedules for the rig of routers (rig.h).
#pragma once

#include "sim/rigs/rig.h"

namespace drumlin::sim::routers {

Schedule draw_schedule(Rng rng);

}  // namespace drumlin::sim::routers
