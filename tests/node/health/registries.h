// Clusters for the tests of health.
#pragma once

#include "placement/registry.h"

namespace drumlin::node::health {

using NodeState = placement::NodeRecord::State;

inline bool says(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

inline placement::Nodes ids(std::initializer_list<uint64_t> numbers) {
  placement::Nodes out;
  for (const uint64_t number : numbers)
    out.emplace(number);
  return out;
}

// As many shards as nodes. Shard 0 is on nodes 1, 2 and 3, shard 1 on the next three, and so on.
inline placement::Registry ring_of(uint64_t nodes) {
  placement::Registry out;
  out.version = 1;
  for (uint64_t first = 0; first < nodes; ++first) {
    out.nodes[NodeId(first + 1)] = {};
    const placement::Nodes voters =
        ids({first + 1, (first + 1) % nodes + 1, (first + 2) % nodes + 1});
    out.shards.push_back({{voters, {}}, voters, voters});
  }
  return out;
}

}  // namespace drumlin::node::health
