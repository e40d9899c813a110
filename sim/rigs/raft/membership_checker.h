// MembershipChecker: derives each replica's members from the entries in its log, and checks:
//
//   - the core uses exactly those members, also after a truncation, a snapshot or a restart;
//   - a change is appended only after its predecessor and an entry of the leader's term are
//     committed, and voters change only through a joint state;
//   - only a learner that has said that it is complete is promoted;
//   - a leader was elected in each half, by a majority that leaves no majority in doubt, or, in
//     a full election, by all;
//   - only voters campaign, those that do not know their demotion to be committed, and others
//     after eight timeouts without a leader;
//   - a replica without a leader answers any candidate, whatever its own log says about the two;
//   - leadership is handed only to a voter that stays one, and a leader that is no voter does
//     not stay once it has committed an entry.
//
// It counts majorities itself, without the functions of raft::Membership.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "sim/rigs/raft/cluster.h"

namespace drumlin::raft::sim {

class MembershipChecker {
 public:
  // `committed`: all entries that are known to be, from index 1 on. The arguments must outlive it.
  MembershipChecker(const Cluster& cluster, const std::vector<Entry>& committed)
      : cluster_(cluster), committed_(committed) {}

  // Whether these nodes are a majority of each half of the members in the log of `id`.
  bool is_quorum(NodeId id, const Nodes& nodes) const;

  const Membership& committed() const;
  void ticked(NodeId id) { ++silent_ticks_[id]; }

  // These throw Violation. `incomplete`: the followers that have told `id` of a loss.
  void stepped(NodeId id, const Message& m);
  void output(NodeId id, const Output& output, const Nodes& incomplete);
  void elected(NodeId id, bool in_full) const;
  void settled(NodeId id) const;

 private:
  struct InForce {
    LogIndex index;  // 0: the founders
    const Membership& members;
  };
  InForce in_force(NodeId id, LogIndex index) const;
  InForce newest(NodeId id) const { return in_force(id, cluster_.node(id).raft->last_index()); }
  void check_change(NodeId id, const Entry& entry, const Membership& next,
                    const Nodes& incomplete) const;
  void check_sent(NodeId id, const Message& m);

  const Cluster& cluster_;
  const std::vector<Entry>& committed_;
  NodeId unanswered_;  // a candidate whose pre-vote must be answered in this step
  std::map<NodeId, uint64_t> silent_ticks_;  // since the last message of a leader
  std::map<std::pair<LogIndex, Term>, Membership> changes_;
  // By candidate and term: the voters that have granted, and whether without a doubt.
  std::map<std::pair<NodeId, Term>, std::map<NodeId, bool>> grants_;
};

}  // namespace drumlin::raft::sim
