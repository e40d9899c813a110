// The `drumlin admin` commands for the drives of a node, and the erasure coding and the packs of
// its cluster. Each returns the exit code.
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

// `mode`: "on", "off", or empty if it stays. With `now`, waits until the present bodies are packed.
int run_admin_packing(const Settings& settings, const std::string& mode, bool now,
                      ClusterOutput output);
// Follows the packing that was asked for, and prints its result. Yields.
Status await_packs(Runtime& runtime, const Settings& settings);
std::string packing_in_status(const schema::Packing& packing);

// The lines of `drumlin admin status` about all of these. Empty if the node uses none.
std::string capacity_in_status(const schema::NodeStatus& status);

}  // namespace drumlin::cli
