// `drumlin admin access`: who can reach a bucket or namespace.
#pragma once

#include <string>

#include "cli/settings.h"

namespace drumlin::cli {

struct AccessCommand {
  std::string name;
  bool of_namespace = false;
};

// Returns the exit code.
int run_admin_access(const Settings& settings, const AccessCommand& command, bool as_json);

}  // namespace drumlin::cli
