// MovingCluster: a registry with nodes that do at once what it says, for tests of the planner.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "placement/changes.h"
#include "placement/moves.h"

namespace drumlin::placement {

struct MovingCluster {
  static constexpr uint64_t kGiB = uint64_t{1} << 30;

  explicit MovingCluster(uint64_t founders, size_t shards = 256, uint64_t zones = 1)
      : zone_count(zones) {
    std::map<NodeId, NodeRecord> records;
    std::vector<NodeId> ids;
    for (uint64_t id = 1; id <= founders; ++id) {
      records[ids.emplace_back(id)] = {NodeRecord::State::kActive, address(id), zone(id)};
      load.nodes[NodeId(id)] = {true, false, 10'000 * kGiB, 10'000 * kGiB};
    }
    registry = Registry::of_founders(records, plan(ids, shards, std::min<size_t>(3, founders)));
    load.shards.assign(shards, {true, 0});
  }

  static NodeAddress address(uint64_t id) {
    return {"node-" + std::to_string(id), 9002, 9000, 9001};
  }
  std::string zone(uint64_t id) const { return "zone-" + std::to_string(id % zone_count); }

  NodeId add_node(uint64_t capacity = 10'000 * kGiB) {
    const uint64_t next = registry.last_id.value() + 1;
    const NodeId id = join(registry, {address(next), zone(next), {}}, {}).value();
    confirm_join(registry, id, next);
    load.nodes[id] = {true, false, capacity, capacity};
    return id;
  }

  uint64_t bytes_on(NodeId node) const {
    uint64_t bytes = 0;
    for (size_t i = 0; i < load.shards.size(); ++i)
      bytes += registry.shards[i].holders.contains(node) ? load.shards[i].bytes : 0;
    return bytes;
  }

  // Runs rounds of the controller until the planner rests. Returns the bytes copied.
  uint64_t settle() {
    uint64_t copied = 0;
    for (int round = 0; round < 2000; ++round) {
      for (auto& [id, node] : load.nodes)
        node.free = node.capacity - std::min(node.capacity, bytes_on(id));
      const std::vector<Move> moves = plan_moves(registry, load);
      if (moves.empty()) return copied;
      begin_moves(registry, load, moves);
      for (uint32_t i = 0; i < registry.shards.size(); ++i) {
        const ShardRecord shard = registry.shards[i];
        if (shard.moving) copied += bytes_to_copy(shard, shard.target, load.shards[i].bytes);
        observe(registry, i, shard.target, true);
      }
    }
    ADD_FAILURE() << "the planner does not rest";
    return copied;
  }

  uint64_t zone_count;
  Registry registry;
  Load load;
};

}  // namespace drumlin::placement
