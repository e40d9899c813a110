// `drumlin server DIR DIR DIR...`: runs a node on each directory, each in a process of its own,
// because a failed disk halts its node (docs/decisions/0119-a-node-on-each-drive.md).
//
//   drive_probe.h   what is on a drive
//   start_plan.h    whether the server may start, and whether it is new
//   supervisor.h    all later decisions
//   node_link.h     what a node and the launcher tell each other
#pragma once

#include "server/config/config_file.h"

namespace drumlin::server {

// Until SIGINT or SIGTERM. Returns the exit code. REQUIRES: this process has one thread.
int run_launcher(const Settings& given);
// Checks the settings as for a first start, and touches no drive.
int check_launcher(const Settings& given);

}  // namespace drumlin::server
