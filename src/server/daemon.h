// The daemon: one node on the production runtime.
#pragma once

#include <cstdint>
#include <vector>

#include "node/machine.h"
#include "server/config/config_file.h"

namespace drumlin::server {

// Runs until SIGINT or SIGTERM. The exit code: 0 stopped in order, 1 could not start or stop (the
// reason is on standard error), 70 halted.
int run_daemon(const Settings& settings);
// Checks what it can without the ports and the data directory, and changes nothing. Returns the exit
// code that a start would end with, or 0.
int check_daemon(const Settings& settings);

// The rest is for the launcher of several nodes.

inline constexpr const char* kValidConfiguration =
    "The configuration is valid. Not checked: addresses, ports, and whether it matches the data.\n";

// Lowers the limits in `config` to those of this process, and says so on standard error.
Status fit_to_process(const Settings& settings, node::Config& config);
// Reads the certificates and keys that `config` names, and checks that nothing listens on `ports`.
// Returns the exit code.
int check_files_and_ports(const node::Config& config, const std::vector<uint16_t>& ports);
// Runs a node until it is stopped. REQUIRES: `config` is that of `settings` after fit_to_process().
Status run_node(const Settings& settings, const node::Config& config, node::Machine* machine);

}  // namespace drumlin::server
