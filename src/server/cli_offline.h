// The flags of the commands that work on the data directory of a stopped node. Part of the
// executable, like cli_transfer.h.
#pragma once

#include "server/cli_transfer.h"

namespace drumlin::server {

CommandAction declare_force_new_cluster(CLI::App& command);
CommandAction declare_salvage(CLI::App& command);

}  // namespace drumlin::server
