// A mutant is a planted bug: a shared library with changed versions of this program's functions, so
// that a bug can be planted without linking the program again.
#pragma once

#include <string>

#include "base/status.h"

namespace drumlin::sim {

// Redirects calls of the library's functions to the library. Call once, before any of them runs.
Status plant(const std::string& library);

}  // namespace drumlin::sim
