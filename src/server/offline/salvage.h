// `drumlin admin salvage`: see node/recovery/salvage.h. Unlike the other admin commands it works on
// the data directory of a stopped node.
#pragma once

#include <string>
#include <vector>

#include "server/config/config_file.h"

namespace drumlin::server {

struct SalvageCommand {
  std::vector<std::string> from;  // data directories of other nodes
  bool dry_run = false;
  bool accept_loss = false;
  bool discard = false;
  bool json = false;
};

// Returns the exit code: 0 if everything was restored.
int run_admin_salvage(const Settings& settings, const SalvageCommand& command);

}  // namespace drumlin::server
