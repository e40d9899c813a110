// `drumlin admin apply`, and the same for a node that applies its own set-up.
#pragma once

#include <string>

#include "cli/settings.h"
#include "runtime/runtime.h"
#include "setup/apply.h"

namespace drumlin::cli {

// One attempt, through the node of `settings`. Errors as setup::apply(). Yields.
Status apply_setup(Runtime& runtime, const Settings& settings, const setup::Declaration& wanted,
                   const setup::ApplyOptions& options);

// Prints the changes. Returns the exit code.
int run_admin_apply(const Settings& settings, const std::string& path, bool dry_run);

}  // namespace drumlin::cli
