// What is left of a plan when its clock phase ends. Drawn plans leave little, but a written one may
// have a pause of minutes, or lines whose time never comes.
#pragma once

#include <string>
#include <vector>

#include "base/time.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// `elapsed`: the time since the faults began. How much longer a pause, a stall, a delay or a
// client's think time may last. Nothing ends those early.
Duration time_until_delays_end(const Plan& plan, Duration elapsed);

// In words, such as "2 faults due after the last operation".
std::vector<std::string> lines_left_out(const Plan& plan, Duration elapsed);

}  // namespace drumlin::sim
