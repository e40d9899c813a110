// The next step of a shard's leader towards its target. Pure.
//
// A move adds a learner, waits until it is filled, changes the voters, and removes the former
// voter. Each step follows from the members and the target alone, so any leader can continue it.
//
// A member whose disk is retired is removed first. The node's next disk is then added like any
// other new member.
#pragma once

#include "raft/membership.h"

namespace drumlin::replica {

struct MoveFacts {
  raft::Membership members;
  raft::Membership target;
  size_t copies = 0;            // the operator's number
  bool has_all_bodies = false;  // the leader could do without the other replicas
  // Nodes of the target:
  raft::Nodes serve_level = {};  // their release knows the shard's feature level
  raft::Nodes ready = {};        // complete, with room on their disks and connections to the voters

  raft::Nodes retired = {};  // the members whose disks an operator has given up
};

struct MemberChange {
  enum class Step : uint8_t { kWait, kAddLearner, kChangeVoters, kRemoveLearner };
  Step step = Step::kWait;
  NodeId learner = {};
  raft::Nodes voters = {};
  bool operator==(const MemberChange&) const = default;
};

MemberChange next_member_change(const MoveFacts& facts);

}  // namespace drumlin::replica
