// FragmentChecker: compares the simulated disks with the committed rows at each step that gives up
// redundancy. So it finds a wrong step even if no second fault follows. Violations:
//
//   fragments  a body is switched to its fragments, or a slot to its successor, although one of
//              their files is not intact and durable; fragments that are not their body's code;
//              a node applies such a switch before its log is synced, under any storage.sync
//   copies     a large body is committed, although fewer than a majority of nodes have it on disk
//   slots      a node holds more slots of a set than it has parity
//   spread     a node puts fragments of a body on one drive, although it has enough
//   deletion   a node deletes its last intact file of a needed copy or fragment, or gives up a
//              drive that has it; a node restarts with a state that needs a deleted copy; a node
//              that has left a shard deletes a copy that no other node has, or is removed with it
//   mounts     a node writes to the mount point of a missing drive
//
// Files that a fault may have taken (Cluster::may_have_lost()) are excused.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "sim/check/applied_commands.h"
#include "sim/check/stored_bodies.h"

namespace drumlin::sim {

class FragmentChecker {
 public:
  // Does nothing unless the plan has drives or coding. The arguments must outlive the checker, and
  // the checker the last process.
  FragmentChecker(World& world, const Plan& plan, Cluster& cluster, AppliedCommands& commands);

  // Whether some body may be unreadable without these nodes and the files that faults took.
  bool endangered(Cluster::Nodes away) const;

  // Called before a node deletes a complete body file.
  using OnRemoval = std::function<void(uint32_t node, const SimDisk&, const drives::FileId&)>;
  void on_removal(OnRemoval callback) { on_removal_ = std::move(callback); }

 private:
  void applied(const AppliedCommands::Entry& entry);
  void check_new_bodies(GroupId group);
  void check_removals(const placement::Registry& registry);
  void check_slots(const ShardBodies& bodies);
  void check_switch(const ShardBodies& bodies, const shard::SwitchSlot& next);
  void check_coded(const ShardBodies& bodies, const shard::LargeBody& body);
  void check_spread(const ShardBodies& bodies, const shard::LargeBody& body);
  void before(uint32_t node, const SimDisk& disk, const IoCall& call);
  void check_deletion(uint32_t node, const SimDisk& disk, const drives::FileId& id);
  bool may_be_elsewhere(uint32_t node, const drives::FileId& id, const drives::Content& content);
  void note_members(const ReplicaEvent& event);
  void check_synced(const ReplicaEvent& event);
  void check_restart(const ReplicaEvent& event);

  World& world_;
  Cluster& cluster_;
  Verdict& verdict_;
  OnRemoval on_removal_;
  const bool loses_state_;
  const bool uses_only_files_;                  // else copies may be rows, which are not searched
  std::map<uint32_t, shard::Stripes> stripes_;  // by shard, after its last command of coding
  std::set<std::pair<GroupId, LogIndex>> switches_;  // whose first replica is being checked
  const bool judges_new_bodies_;
  std::set<std::pair<GroupId, uint64_t>> committed_bodies_;
  // By node, the complete files on drives that it has removed. Like the death of a drive, a forced
  // removal can fall between a node's receipt for a body and the body's commit.
  std::set<std::pair<uint32_t, drives::FileId>> given_up_;
  std::set<uint32_t> removed_;
  std::map<GroupId, raft::Nodes> members_;
  std::set<std::pair<GroupId, NodeId>> former_members_;
  std::map<std::pair<GroupId, NodeId>, LogIndex> relied_on_;
};

}  // namespace drumlin::sim
