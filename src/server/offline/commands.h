// Declares the commands that work on the data directory of a stopped node.
#pragma once

#include "cli/commands/commands.h"

namespace drumlin::server {

void add_offline_commands(CLI::App& app, CLI::App& admin, cli::Arguments& args);

}  // namespace drumlin::server
