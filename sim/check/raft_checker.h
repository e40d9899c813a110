// RaftChecker: checks the safety of consensus with the internal state of all nodes.
//
//   election     at most one leader of a term in a group (Raft, fig. 3), with a majority's votes on
//                disk
//   vote         one vote of a node in a term, also after crashes
//   completeness a new leader's log has every entry that was committed in an earlier term. Entries
//                of later terms are excluded, as a paused candidate may learn late that it has won
//   commit       an index is committed with only one term, on all nodes; a leader counts only
//                replicas of entries of its own term (Raft, fig. 8)
//   apply        every node applies the same command with the same reply at an index, and only what
//                its own disk has
//   acknowledge  a proposer gets the reply of its own entry, after that is applied, and is told
//                "not done" only if another entry is committed at its index
//   read         a read is served from a state at or after its read index
//   gate         votes and acknowledgements are sent only after the disk has them
//   durability   at the moment of commit a majority of the group's disks have the entry
//   recovery     durable data exists after any crash, unless the disk was damaged and the node
//                knows.
//   take_over    a disk that stands in for a lost one (below the level of named disks) reports that
//                it has lost everything, and does not vote in a term in which that may have voted
//   members      a replica starts with the last members in its log; it becomes a voter only with a
//                state, and deletes its data only after its removal is committed and on its disk
//   heal         a node that reports its damage as repaired has all committed entries
//
// Majorities are those of the members that the entries name, never of the product's own record. A
// member is a disk: what a later disk of its node has or does counts for nothing.
// Whether the disk has something is read from the simulated platter, not from the code under test.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/strong_id.h"
#include "raft/log.h"
#include "raft/membership.h"
#include "raft/types.h"
#include "sim/check/verdict.h"

namespace drumlin::sim {

class RaftChecker {
 public:
  // `founders`: the first voters of each group. `on_platter(node, group, index)`: whether the node's log record of
  // that entry would survive a power cut now.
  using OnPlatter = std::function<bool(NodeId, GroupId, LogIndex)>;
  RaftChecker(Verdict& verdict, std::map<GroupId, std::vector<NodeId>> founders,
              OnPlatter on_platter);

  // One committed entry of a group, from the first node that applied it.
  struct Applied {
    Term term;
    std::string command;  // empty: a no-op
    std::string reply;
  };
  const std::map<LogIndex, Applied>& history(GroupId group) const;
  LogIndex committed(GroupId group) const;
  // Terms of the entries that the node has passed to its log.
  const std::map<LogIndex, Term>& log(NodeId node, GroupId group) const;

  // In raft_members.cpp. The committed members, at `index` or at the end.
  const raft::Membership& members(GroupId group, LogIndex index = LogIndex(UINT64_MAX)) const;
  // The last members in the node's log.
  const raft::Membership& members_of(NodeId node, GroupId group) const;
  // The sets of voters of which a leader may need a majority: the committed ones, and later ones.
  std::set<raft::Nodes> deciding(GroupId group) const;
  // Whether a node of the set may need a vote from outside, because some group has a suspect
  // replica.
  bool needs_more(const std::function<bool(NodeId)>& in_set) const;
  // Whether suspect replicas leave a group without a sound majority, so that an election needs all
  // voters, and one of them cannot vote.
  bool needs_damaged_voter(const std::function<bool(NodeId)>& can_vote) const;
  // Those that were on the replica's disk before its damage, until it calls itself whole.
  const std::map<LogIndex, Term>& lost_entries(NodeId node, GroupId group) const {
    return groups_.at(group).replicas.at(node).lost;
  }
  // Whether the replica knows that it has lost entries, or may have.
  bool doubts(NodeId node, GroupId group) const;
  // Whether most voters of a group have certainly lost entries. Without a leader only an operator
  // can decide then.
  bool witnesses_lost() const;

  // Whether the node is a member, and its disk has all committed entries.
  bool has_all_committed(NodeId node, GroupId group) const;

  // The indexes at which shards were restarted.
  const std::map<GroupId, std::set<LogIndex>>& restarts() const { return restarts_; }
  // From now on an operator may restart shards that have lost their majority
  // (shard/recovery/restart.h). The host commits its log alone, and must then have applied every
  // committed entry. `members_in_state`: those that the replica has just loaded.
  using MembersInState = std::function<std::optional<raft::Membership>(NodeId, GroupId)>;
  using OnRestart = std::function<void(GroupId, LogIndex)>;
  void expect_restarts(MembersInState members_in_state, OnRestart on_restart) {
    members_in_state_ = std::move(members_in_state);
    on_restart_ = std::move(on_restart);
  }
  // The id that the node's running process has for its disk. Without this call all are 0.
  void watch_disks(std::function<DiskId(NodeId)> disk_of) { disk_of_ = std::move(disk_of); }
  // The node's disk is lost for good, or is not any more.
  void set_lost(NodeId node, bool lost) {
    lost ? void(lost_.insert(node)) : void(lost_.erase(node));
  }
  // Whether the remaining voters of the group are no majority.
  bool has_lost_majority(GroupId group) const;

  // The simulator has damaged data on the node's disk.
  void damaged(NodeId node) { damaged_.insert(node); }
  // The node says that its disk has this damage: the simulator must have caused it.
  void claims_damage(NodeId node, std::string_view what);
  // The same, where it may be the disk of any node.
  void claims_damage(std::string_view what);

  // The node has a different disk now, with older data or none, so its state may differ. Its
  // earlier votes still count: it must not vote again in their terms.
  void swapped(NodeId node) {
    refused_.insert(node);
    for (const auto& [id, group] : groups_)
      swapped_.emplace(node, id);
  }
  // An operator has told the other nodes to accept the new disk.
  void let_in(NodeId node) { refused_.erase(node); }
  // The other nodes must refuse it, so that no request reaches its replicas.
  bool is_refused(NodeId node) const { return refused_.contains(node); }
  bool somebody_swapped() const { return !refused_.empty(); }

  // Events from the hooks of a node.
  void recovered(NodeId node, GroupId group, const raft::HardState& state, const raft::Log& log,
                 const raft::Damage& damage);
  void healed(NodeId node, GroupId group);
  void sending(NodeId node, GroupId group, const raft::Message& message);
  void became_leader(NodeId node, GroupId group, Term term, LogIndex last);
  void appended(NodeId node, GroupId group, std::span<const raft::Entry> entries);
  void durable(NodeId node, GroupId group, LogIndex index, Term term);
  void voted(NodeId node, GroupId group, Term term, NodeId vote);
  void committed(NodeId node, GroupId group, LogIndex index, Term term, Term leading);
  void applied(NodeId node, GroupId group, LogIndex index, Term term, std::string_view command,
               std::string_view reply);
  void installed(NodeId node, GroupId group, LogIndex index, Term term);
  // Salvage has given the shard a state with losses at this index. Later entries that were applied
  // before may have other replies now, the same on all replicas.
  void salvaged(GroupId group, LogIndex index);
  // The replica has discarded its state.
  void rebuilt(NodeId node, GroupId group);
  void left(NodeId node, GroupId group, LogIndex index, Term term, bool durable);
  void acknowledged(NodeId node, GroupId group, LogIndex index, Term term, std::string_view reply);
  void refused(NodeId node, GroupId group, LogIndex index, Term term);
  void read_served(NodeId node, GroupId group, LogIndex read_index, LogIndex applied);

 private:
  struct PendingAppend {
    LogIndex last;
    Term term;        // of `last`
    LogIndex intact;  // up to here no later append has replaced its entries
  };
  struct Replica {
    std::vector<PendingAppend> pending;
    std::map<LogIndex, Term> log;     // as passed to the WAL
    std::map<LogIndex, Term> stable;  // certainly on the platter
    std::map<LogIndex, Term> lost;    // was on the platter before the disk was damaged
    // Came with a snapshot since the last start. They were committed without this replica, so it
    // may lose them with a damaged kv, before its log has the snapshot's mark.
    std::set<LogIndex> only_in_state;
    // Committed without this replica before it left. Only the record of its leaving stands for
    // them, so damage to that record brings back the former log, as a crash before it would.
    std::set<LogIndex> skipped_by_leaving;
    // It does not know the last entry that it lost: its vote counts only together with all others.
    bool forgetful = false;
    // It knows the last entry that it lost, and votes only for candidates that have it.
    bool votes_by_loss = false;
    bool has_certain_loss = false;
    raft::HardState durable_state;
    LogIndex commit;
    LogIndex applied;  // since its node started; 0: none so far
    // Set while it is certain to have no state: the index of its removal, or 0 if it never had one.
    std::optional<LogIndex> empty_since = LogIndex();
    bool leaving = false;  // its removal is not on its disk yet
  };
  struct Group {
    raft::Membership founders;
    std::map<std::pair<LogIndex, Term>, raft::Membership> changes;  // all that were ever appended
    std::map<Term, NodeId> leaders;
    std::map<LogIndex, Term> committed;
    std::map<LogIndex, Term> committed_by;  // the leader's term at the commit
    std::map<LogIndex, Applied> applied;
    std::map<LogIndex, std::optional<std::string>> replies_after_salvage;
    std::map<NodeId, Replica> replicas;
    // The replicas of replaced disks, by their node and the disk that came next.
    std::map<std::pair<NodeId, DiskId>, Replica> replaced;
  };
  // The replica of the disk that `members` name for the node.
  static Replica& replica_in(Group& group, const raft::Membership& members, NodeId node);
  // Whether the committed members name a disk that has left the node's machine.
  bool names_former_disk(GroupId id, NodeId node) const;
  void begin_new_disk(NodeId node, GroupId id);
  static const raft::Membership& members_in(const Group& group, const std::map<LogIndex, Term>& log,
                                            LogIndex last = LogIndex(UINT64_MAX));
  void check_members(NodeId node, GroupId id, const raft::Log& log);
  void note_change(NodeId node, GroupId id, const raft::Entry& entry);
  bool is_restart(GroupId id, LogIndex index) const;
  void restarted(NodeId node, GroupId id, LogIndex index, Term term,
                 const raft::Membership& members);
  void taken_over(NodeId node, GroupId id, const raft::HardState& state);
  void check_majority(NodeId node, GroupId id, Group& group, LogIndex index, Term term);
  static std::string place(NodeId node, GroupId group, LogIndex index);

  Verdict& verdict_;
  OnPlatter on_platter_;
  std::map<GroupId, Group> groups_;
  MembersInState members_in_state_;  // null: no restarts are expected
  OnRestart on_restart_;
  std::map<GroupId, std::set<LogIndex>> restarts_;
  std::function<DiskId(NodeId)> disk_of_ = [](NodeId /*node*/) { return DiskId(); };
  std::map<NodeId, DiskId> used_disks_;  // the last of each node that has entered a term
  std::set<NodeId> lost_;
  std::set<NodeId> damaged_;
  std::set<NodeId> refused_;  // nodes with another disk, which the other nodes refuse
  std::set<std::pair<NodeId, GroupId>> swapped_;  // until an operator has admitted the new disk
};

}  // namespace drumlin::sim
