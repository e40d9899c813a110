// The `drumlin admin` commands for the drives of a node and the erasure coding of its cluster. Each
// returns the exit code.
#pragma once

#include <string>

#include "cli/admin/cluster.h"

namespace drumlin::cli {

int run_admin_drive_list(const Settings& settings, bool json);
int run_admin_drive_add(const Settings& settings, const std::string& path, bool adopt, bool json);
// `drive`: a path or an id. Waits until the drive is empty.
int run_admin_drive_remove(const Settings& settings, const std::string& drive, bool force,
                           ClusterOutput output);

// `scheme`: empty if it stays. With `now`, waits until all bodies are converted.
int run_admin_coding(const Settings& settings, const std::string& scheme, bool now,
                     ClusterOutput output);

// The lines of `drumlin admin status` about both. Empty if the node uses neither.
std::string capacity_in_status(const schema::NodeStatus& status);

}  // namespace drumlin::cli
