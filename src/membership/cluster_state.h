// ClusterState: what the replicas of a node may know of the cluster, from the registry and from
// what the peers have reported.
#pragma once

#include <vector>

#include "membership/agreement.h"
#include "membership/local_registry.h"
#include "membership/peer_disks.h"
#include "replica/cluster_view.h"

namespace drumlin::membership {

class ClusterState final : public replica::ClusterView {
 public:
  struct Parts : LocalNode {
    const LocalRegistry& registry;
    const PeerDisks& peer_disks;
    const Agreement& agreement;
  };
  explicit ClusterState(const Parts& parts) : parts_(parts) { update(); }

  // After the registry has changed. Does not yield.
  void update();

  std::vector<NodeId> plan_slots(uint32_t shard, coding::Scheme scheme,
                                 const std::vector<NodeId>& current) const override;
  std::optional<uint32_t> level_of(NodeId node) const override {
    return parts_.agreement.level_of(node);
  }
  raft::Nodes witnesses_of(GroupId group) const override;
  bool is_retired(NodeId node, DiskId disk) const override;
  uint64_t newest_boot(NodeId node) const override;
  bool is_settled(GroupId group) const override;

 private:
  const Parts parts_;
};

}  // namespace drumlin::membership
