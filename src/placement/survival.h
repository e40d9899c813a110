// What a cluster survives. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "placement/registry.h"

namespace drumlin::placement {

// Once its moves and conversions have ended. Each number says how many may fail, whichever they
// are.
struct Survival {
  size_t nodes = 0;            // while all shards serve, and keep every acknowledged write
  size_t nodes_of_bodies = 0;  // while the bytes of each large body still exist
  size_t zones_of_bodies = 0;
  size_t hosts_of_bodies = 0;
  bool operator==(const Survival&) const = default;
};
Survival survival_of(const Registry& registry);

// The rest goes by where the voters are now.

// The shards with several voters on one host.
struct CrowdedHosts {
  size_t shards = 0;
  size_t hosts_needed = 0;  // to separate them
};
CrowdedHosts crowded_hosts(const Registry& registry);

// One of three or more zones, whose loss would stop shards that survive the loss of any one node.
struct VitalZone {
  std::string name;
  size_t shards = 0;  // that depend on it now, by their voters
  // The other zones have too few hosts, so this holds for all shards once the moves have ended.
  bool is_unavoidable = false;
  bool operator==(const VitalZone&) const = default;
};
// The one on which most shards depend.
std::optional<VitalZone> vital_zone(const Registry& registry);

}  // namespace drumlin::placement
