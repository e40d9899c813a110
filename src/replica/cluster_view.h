// ClusterView: what the replicas of a node know of the rest of the cluster. They only read it. No
// call yields, and each answer may change at any wait.
//
// This class knows nothing, which suits tests. A node has membership::ClusterState.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "coding/scheme.h"
#include "raft/membership.h"

namespace drumlin::replica {

// What this node was last told about a shard. It may be outdated: only the shard's log says who its
// members are.
struct ShardPlacement {
  static constexpr DiskId kAwaitedDisk{UINT64_MAX};  // in `target`: the node has no disk now

  raft::Nodes holders;  // the nodes that have a replica, or are to get one
  // What the leader changes the members to. Nothing: the cluster has no registry yet.
  std::optional<raft::Membership> target;
  NodeId preferred_leader;  // 0: none
  size_t copies = 0;        // the operator's number: a shard that has as many voters keeps them
  raft::Nodes voters = {};
};

// What the operator has chosen for large bodies (coding/coder.h).
struct CodingPolicy {
  uint64_t changes = 0;   // 0: this cluster has never used erasure coding
  coding::Scheme scheme;  // without data cells: whole copies stay
  uint64_t hurried = 0;   // grows when bodies are to be converted without waiting for their age
  raft::Nodes nodes;      // all of the cluster
};

// What the operator has chosen for small bodies (packs/packer.h).
struct PackingPolicy {
  uint64_t changes = 0;  // of these fields; 0: the operator has never chosen
  bool on = false;
  // As in shard::HurryPacks. Each grows with a request.
  uint64_t hurries = 0;
  uint64_t rewrites = 0;
  uint32_t waste_percent = 0;
  bool operator==(const PackingPolicy&) const = default;
};

class ClusterView {
 public:
  virtual ~ClusterView() = default;

  size_t shards() const { return placements_.size(); }
  const ShardPlacement& placement_of(GroupId group) const {
    return group.value() < shards() ? placements_[group.value()] : unknown_;
  }
  const CodingPolicy& coding() const { return coding_; }
  const PackingPolicy& packing() const { return packing_; }
  // The node for each slot of a stripe set of the shard, whose slots have `current` now. Empty: the
  // cluster has too few nodes.
  virtual std::vector<NodeId> plan_slots(uint32_t /*shard*/, coding::Scheme /*scheme*/,
                                         const std::vector<NodeId>& /*current*/) const {
    return {};
  }
  // The highest feature level that another node serves; nothing if it has not said so since it
  // started.
  virtual std::optional<uint32_t> level_of(NodeId /*node*/) const { return std::nullopt; }
  // As raft::Raft::Config::witnesses.
  virtual raft::Nodes witnesses_of(GroupId /*group*/) const { return {}; }
  // As raft::Raft::Config::is_retired.
  virtual bool is_retired(NodeId /*node*/, DiskId /*disk*/) const { return false; }
  // The highest boot counter of the node that is known here.
  virtual uint64_t newest_boot(NodeId /*node*/) const { return 0; }
  // Whether the shard has reached its target, so that all its replicas have been filled.
  virtual bool is_settled(GroupId /*group*/) const { return false; }

 protected:
  std::vector<ShardPlacement> placements_;  // by shard
  CodingPolicy coding_;
  PackingPolicy packing_;

 private:
  ShardPlacement unknown_;
};

}  // namespace drumlin::replica
