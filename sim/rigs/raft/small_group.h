// SmallGroup: a few real Raft cores as a value, which the enumeration (enumerate.h) copies for each
// move. Disks complete their writes at once, and a move is a whole exchange of messages. The rig of
// schedule.h covers the orders of single writes and messages.
//
// Each move throws Violation if
//   - two replicas lead one term, or commit different entries at one index;
//   - a leader lacks an entry that was committed in an earlier term. If it has reported a full
//     election, has a log as new as each voter's, and a torn tail or a replaced disk has really
//     taken a committed entry, the move throws PermittedLoss instead.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/rigs/raft/invariants.h"

namespace drumlin::raft::sim {

class SmallGroup {
 public:
  SmallGroup(size_t nodes, size_t founders);

  // `reached`: the others that its messages reach. Returns whether it leads.
  bool elect(NodeId id, const Nodes& reached);
  // The follower gets one more entry, or only a heartbeat. REQUIRES: leads(leader).
  void replicate(NodeId leader, NodeId follower);
  void propose(NodeId leader);
  // One step towards exactly these members: adds a learner, changes the voters, or removes one.
  void move_towards(NodeId leader, const Membership& target);
  // The registry of each node learns that the move has ended, if it has.
  void end_move(const Membership& target);
  void restart(NodeId id);
  // It restarts with only its first `keep` entries. `known`: it knows its former end.
  void lose(NodeId id, size_t keep, LossKind kind, bool known);
  // It restarts on an empty disk, with the highest term of the others.
  void replace_disk(NodeId id);
  // All nodes reach each other from now on. Throws Violation unless a leader then restores all
  // members, or an operator is rightly needed and makes that happen. Returns whether one was.
  bool recover();

  Nodes ids() const;
  const Raft& core(NodeId id) const { return replica(id).core; }
  bool leads(NodeId id) const { return core(id).role() == Role::kLeader; }
  Term newest_term() const;
  // Equal for groups in which all moves and checks have equal results.
  std::string fingerprint() const;

 private:
  struct Replica {
    Raft core;
    Term started_in;               // with its present damage
    std::vector<LogEnd> passable;  // entries that a torn tail or a replaced disk has taken
    Nodes witnesses;
  };
  struct Committed {
    Term term;
    Term by_leader_of;
  };

  const Replica& replica(NodeId id) const { return *replicas_.at(id.value() - 1); }
  Replica& edit(NodeId id);
  Raft start(NodeId id, HardState state, Log log, const Damage& damage) const;
  void restart(NodeId id, HardState state, size_t keep, const Damage& damage);
  std::vector<Message> complete_writes(NodeId id);
  void exchange(std::vector<Message> messages, const Nodes& among, size_t entries);
  void check_commit(NodeId id);
  void check_leader(NodeId id, bool full_election) const;
  bool may_lack_entries(NodeId leader) const;
  bool restores_all();

  Nodes founders_;
  std::vector<std::shared_ptr<Replica>> replicas_;  // shared between copies until one changes
  // Those of the replica that is being edited. A core's callback cannot point to its replica,
  // which is copied.
  std::shared_ptr<Nodes> witnesses_ = std::make_shared<Nodes>();
  std::vector<Committed> committed_;
  Membership committed_members_;
};

}  // namespace drumlin::raft::sim
