// The flags of the commands for backups and consumers. Part of the executable, like cli_transfer.h.
#pragma once

#include "server/cli_transfer.h"

namespace drumlin::server {

CommandAction declare_backup(CLI::App& command);
CommandAction declare_restore(CLI::App& command);
CommandAction declare_consumers(CLI::App& command);
CommandAction declare_undelivered(CLI::App& command);

}  // namespace drumlin::server
