// What a cluster survives once its moves and conversions have ended. Pure.
#pragma once

#include <cstddef>

#include "placement/registry.h"

namespace drumlin::placement {

// Each number says how many may fail, whichever they are.
struct Survival {
  size_t nodes = 0;            // while all shards serve, and keep every acknowledged write
  size_t nodes_of_bodies = 0;  // while the bytes of each large body still exist
  size_t zones_of_bodies = 0;
  size_t hosts_of_bodies = 0;
  bool operator==(const Survival&) const = default;
};
Survival survival_of(const Registry& registry);

}  // namespace drumlin::placement
