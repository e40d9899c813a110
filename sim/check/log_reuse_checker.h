// Segments keep bodies in files of the log, by a second name. Reusing such a file
// destroys them, which shows only if no other replica repairs them first. Violation:
//
//   reuse  a file of the log becomes a spare while it has another name, or grows after a start
#pragma once

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// `cluster` must outlive the last disk call.
void check_log_reuse(const Plan& plan, Cluster& cluster);

}  // namespace drumlin::sim
