// ServiceChecker: checks that shards keep serving during faults.
//
//   stands_still  If a majority of a shard's voters is healthy and connected (health.h), the shard
//                 has a leader that can serve reads: it has applied an entry of its own term, and a
//                 majority answers it. Entries that the leader appends get applied. The other
//                 voters may be in any state, and any voter may lead
//   leads_alone   A leader that no majority answers steps down. Time is measured in heartbeats
//                 sent, so that a pause of the process does not count
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/strong_id.h"
#include "base/time.h"
#include "sim/check/health.h"
#include "sim/check/raft_checker.h"
#include "sim/check/replica_events.h"
#include "sim/check/verdict.h"

namespace drumlin::sim {

class ServiceChecker {
 public:
  struct Limits {
    Duration elects;      // from a majority being healthy until a leader can serve
    Duration applies;     // without progress, while entries wait
    uint32_t unanswered;  // heartbeats that a leader sends to a majority without an answer
  };
  // Whether the replica is intact: it still has all that it acknowledged.
  using Counts = std::function<bool(NodeId, GroupId)>;
  // `raft`: knows the members of the groups, numbered from 0. `now`: the world's clock. All
  // references must outlive the checker.
  ServiceChecker(Verdict& verdict, ReplicaEvents& replica_events, const RaftChecker& raft,
                 size_t groups, const Health& health, const Instant& now, const Limits& limits,
                 Counts counts);

  // Checks all shards. Call several times per second.
  void look();
  // The last time at which some replica was not intact.
  Instant doubted_at() const { return doubted_at_; }

 private:
  struct Shard {
    std::set<raft::Nodes> halves;  // as RaftChecker::deciding()
    std::vector<NodeId> voters;    // of all halves
    std::vector<Instant> whole;    // by voter: since when its replica is intact
    Term term;                     // the newest with a leader
    NodeId leader;
    bool ready = false;  // the leader has applied an entry of its term
    Instant served{};    // when the leader could last serve
    LogIndex last;       // of the leader's log
    LogIndex applied;    // by the leader, in its term
    Instant moved{};     // last apply, or append to an idle log
  };
  struct Silence {
    uint32_t heartbeats = 0;  // since the last answer
    Instant since{};          // the first of them
  };
  struct Leadership {
    Term term;
    raft::Membership members;
    std::map<NodeId, Silence> silences;
    raft::Nodes heard;  // the replicas that have answered since the last majority did
  };
  void on_event(const ReplicaEvent& event);
  void elected(Shard& shard, const ReplicaEvent& event) const;
  void sent(const ReplicaEvent& event);
  void answered(Shard& shard, const ReplicaEvent& event);
  void follow_members(GroupId group, Shard& shard) const;
  void look(GroupId group, Shard& shard);
  std::string describe(GroupId group, const Health::Majority& majority) const;

  Verdict& verdict_;
  const RaftChecker& raft_;
  const Health& health_;
  const Instant& now_;
  const Limits limits_;
  const Counts counts_;
  std::vector<Shard> shards_;
  Instant doubted_at_{};
  std::map<std::pair<GroupId, NodeId>, Leadership> leaderships_;
};

}  // namespace drumlin::sim
