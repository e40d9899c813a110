// Quorum: majorities of one set of voters. Membership combines two.
#pragma once

#include <algorithm>
#include <set>
#include <vector>

#include "base/strong_id.h"

namespace drumlin::raft {

using Nodes = std::set<NodeId>;

inline size_t majority_of(size_t voters) {
  return voters / 2 + 1;
}

// The highest value that a majority has reached.
template <typename T>
T majority_reached(std::vector<T> values) {
  std::sort(values.begin(), values.end(), std::greater<T>());
  return values[majority_of(values.size()) - 1];
}

}  // namespace drumlin::raft
