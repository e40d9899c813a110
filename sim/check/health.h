// Health: records since when each node has been healthy and each pair of nodes connected. It is fed
// by the injected faults, never by the code under test.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

#include "base/strong_id.h"
#include "base/time.h"

namespace drumlin::sim {

class Health {
 public:
  // Nodes 1 to `nodes`, all healthy at first.
  explicit Health(size_t nodes) : nodes_(nodes), since_(nodes * nodes) {}

  // Records a fault on the link between two nodes, or on the node itself if `one` == `other`. Its
  // effects end by `until`.
  void suffers(NodeId one, NodeId other, Instant until) {
    extend(one, other, until);
    extend(other, one, until);
  }

  // Since when both nodes have been healthy and connected. May be in the future.
  Instant since(NodeId one, NodeId other) const {
    return std::max({at(one, one), at(other, other), at(one, other)});
  }

  struct Majority {
    Instant since = kNever;
    std::vector<NodeId> nodes;
  };
  // The nodes with a majority of each of `halves` that have been healthy and connected for the
  // longest time. The replica of voters[i], which are those of all halves, counts from whole[i] on.
  Majority majority(const std::set<std::set<NodeId>>& halves, const std::vector<NodeId>& voters,
                    const std::vector<Instant>& whole) const {
    Majority best;
    std::vector<NodeId> nodes;
    const auto decides = [&nodes](const std::set<NodeId>& half) {
      const auto in =
          std::ranges::count_if(nodes, [&](NodeId node) { return half.contains(node); });
      return 2 * static_cast<size_t>(in) > half.size();
    };
    for (uint32_t set = 1; set < 1u << voters.size(); ++set) {
      nodes.clear();
      Instant since{};
      for (size_t i = 0; i < voters.size(); ++i) {
        if (((set >> i) & 1) == 0) continue;
        nodes.push_back(voters[i]);
        since = std::max(since, whole[i]);
      }
      if (!std::ranges::all_of(halves, decides)) continue;
      for (const NodeId one : nodes) {
        for (const NodeId other : nodes)
          since = std::max(since, at(one, other));
      }
      if (since < best.since) best = {since, nodes};
    }
    return best;
  }

 private:
  size_t place(NodeId one, NodeId other) const {
    return (one.value() - 1) * nodes_ + other.value() - 1;
  }
  Instant at(NodeId one, NodeId other) const { return since_.at(place(one, other)); }
  void extend(NodeId one, NodeId other, Instant until) {
    Instant& since = since_.at(place(one, other));
    since = std::max(since, until);
  }

  const size_t nodes_;
  std::vector<Instant> since_;  // [one][other]; [node][node]: of the node itself
};

}  // namespace drumlin::sim
