// Damage to the stored bytes of one body, wherever a cluster keeps them.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// Whether the file of the body store is also one of the log.
bool is_in_log(const SimDisk& disk, const std::string& path);

// Flips a bit wherever a segment or a body file of any node has these bytes, and returns the number
// of places. It finds nothing in the log, and nothing that is compressed or encrypted.
size_t damage_bodies_with(Cluster& cluster, std::string_view bytes);
// By shard and number: the large bodies that have neither an intact copy nor enough fragments.
std::set<std::pair<uint32_t, uint64_t>> bodies_without_intact_files(Cluster& cluster);

}  // namespace drumlin::sim
