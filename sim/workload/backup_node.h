// The connection of the product's backup commands to a simulated cluster.
#pragma once

#include "backup/node.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// Asks random nodes as root, and gives up once `stopped` is set. All arguments must outlive it.
backup::Node backup_node(Runtime& runtime, Rng& rng, Cluster& cluster, const bool& stopped);

}  // namespace drumlin::sim
