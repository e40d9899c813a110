// `drumlin admin transactions`: lists the transactions that hold locks, and their waiters.
#pragma once

#include "cli/settings.h"

namespace drumlin::cli {

// Covers all nodes that respond. Returns the exit code.
int run_admin_transactions(const Settings& settings, bool as_json);

}  // namespace drumlin::cli
