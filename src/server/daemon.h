// The daemon: one node on the production runtime.
#pragma once

#include "server/config/config_file.h"

namespace drumlin::server {

// Runs until SIGINT or SIGTERM. The exit code: 0 stopped in order, 1 could not start or stop (the
// reason is on standard error), 70 halted.
int run_daemon(const Settings& settings);
// Checks what it can without the ports and the data directory, and changes nothing. Returns the exit
// code that a start would end with, or 0.
int check_daemon(const Settings& settings);

}  // namespace drumlin::server
