#include "placement/leaders.h"

#include <algorithm>
#include <deque>
#include <map>

namespace drumlin::placement {
namespace {

using Counts = std::map<NodeId, size_t>;

// Searches breadth-first for a chain of shards that passes one leadership from `from` to a node
// with at least two fewer, and applies it. The nodes in between keep their number.
bool shift_one(const ShardTable& table, NodeId from, std::vector<NodeId>& leaders, Counts& counts) {
  std::map<NodeId, size_t> gets = {{from, 0}};  // the shard that each node of the chain would get
  for (std::deque<NodeId> queue = {from}; !queue.empty(); queue.pop_front()) {
    for (size_t shard = 0; shard < leaders.size(); ++shard) {
      if (leaders[shard] != queue.front()) continue;
      for (NodeId to : table.replicas[shard]) {
        if (!gets.emplace(to, shard).second) continue;
        queue.push_back(to);
        if (counts.at(to) + 2 > counts.at(from)) continue;
        ++counts.at(to);
        --counts.at(from);
        while (to != from)
          std::swap(to, leaders[gets.at(to)]);
        return true;
      }
    }
  }
  return false;
}

}  // namespace

std::vector<NodeId> preferred_leaders(const ShardTable& table) {
  Counts counts;
  for (const std::vector<NodeId>& replicas : table.replicas) {
    for (const NodeId node : replicas)
      counts[node] = 0;
  }
  std::vector<NodeId> leaders;
  for (const std::vector<NodeId>& replicas : table.replicas) {
    leaders.push_back(std::ranges::min(replicas, {}, [&](NodeId node) { return counts.at(node); }));
    ++counts.at(leaders.back());
  }
  // Each shift lowers the sum of the squares of the counts, so this ends.
  const auto shift = [&](const auto& each) {
    return shift_one(table, each.first, leaders, counts);
  };
  while (std::ranges::any_of(counts, shift)) {
  }
  return leaders;
}

}  // namespace drumlin::placement
