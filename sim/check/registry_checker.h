// RegistryChecker: checks the registry of a cluster whose members change. Violations ("registry"):
//
//   - A version does not follow from the one before it, so a change was lost.
//   - A node's copy goes back to an earlier version, although its disk is sound.
//   - A shard gives up voters although no operator has asked for so few copies.
//   - A node is removed, although no operator has asked for that and no other node has joined at
//     its address; or while it has a replica, or a slot with fragments.
#pragma once

#include <map>
#include <set>
#include <string>

#include "sim/check/applied_commands.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class RegistryChecker {
 public:
  // All arguments must outlive it.
  RegistryChecker(World& world, const Plan& plan, Cluster& cluster, AppliedCommands& commands);

 private:
  void applied(const AppliedCommands::Entry& entry);
  void appended(const ReplicaEvent& event);
  void check_removal(NodeId node);
  void watch_copies();
  void require(bool holds, const std::string& what);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  size_t min_copies_ = 3;
  uint64_t version_ = 0;                           // in shard 0
  std::map<NodeId, placement::NodeRecord> nodes_;  // of that version
  std::set<std::string> written_;
  std::map<std::pair<NodeId, DiskId>, uint64_t> disks_;  // their incarnations
  std::map<uint32_t, uint64_t> copies_;                  // the version that each node had last
};

}  // namespace drumlin::sim
