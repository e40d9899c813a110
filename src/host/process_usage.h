// Measures this process.
#pragma once

#include "runtime/process_usage.h"

namespace drumlin::host {

// Blocks.
ProcessUsage process_usage();

}  // namespace drumlin::host
