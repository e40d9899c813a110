// VoteChecker: judges each vote, so it finds a wrong one even if the candidate does not win.
// Violation:
//
//   vote  a replica that has an applied entry votes for a candidate whose log ends before it;
//         one that has lost such an entry would vote for it without a doubt, if it were asked now
#pragma once

#include <map>
#include <optional>
#include <tuple>

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

class VoteChecker {
 public:
  // The arguments must outlive it, and it the last event.
  VoteChecker(World& world, Cluster& cluster);

 private:
  std::optional<std::pair<LogIndex, Term>> newest_applied(
      GroupId group, const std::map<LogIndex, Term>& entries) const;
  void asked(const ReplicaEvent& event);
  void granted(const ReplicaEvent& event);
  // Repeats itself for as long as the replica has lost entries.
  void ask_damaged(NodeId node, GroupId group);

  World& world_;
  Cluster& cluster_;
  const RaftChecker& raft_;
  Verdict& verdict_;
  // By shard, term, voter and candidate: an entry that the candidate lacks.
  std::map<std::tuple<GroupId, Term, NodeId, NodeId>, std::optional<LogIndex>> lacking_;
};

}  // namespace drumlin::sim
