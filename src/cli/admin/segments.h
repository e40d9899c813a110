// `drumlin admin segments` and `compact`: where the bodies of a running node lie.
#pragma once

#include <cstdint>

#include "cli/settings.h"

namespace drumlin::cli {

// Counts, then prints. 0, or 1 with the reason on standard error.
int run_admin_segments(const Settings& settings, bool json);
// Empties segments with so much waste, and waits for it. `dry_run`: says which those are.
int run_admin_compact(const Settings& settings, uint32_t waste_percent, bool dry_run);

}  // namespace drumlin::cli
