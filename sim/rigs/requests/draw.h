// Draws the schedules of the rig of requests.
#pragma once

#include "sim/rigs/rig.h"

namespace drumlin::sim::requests {

Schedule draw_schedule(Rng rng);

}  // namespace drumlin::sim::requests
