// Membership: the replicas of a group, and which of them vote. The paper calls it a configuration.
//
// Voters change by joint consensus (Ongaro's thesis, 4.3): first the old and the new voters decide
// together, each half by its own majority, then the new ones alone. So at no time can two disjoint
// sets of replicas decide. Learners get the log, but never count.
//
// A member is one disk of a node. Another disk under the same number is a stranger to the group: it
// can be added as a learner once the former has been removed.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"
#include "raft/quorum.h"

namespace drumlin::raft {

struct Membership {
  Nodes voters;                         // in a joint state, the new half
  Nodes outgoing;                       // the old half; empty unless the state is joint
  Nodes learners;                       // in neither half
  std::map<NodeId, DiskId> disks = {};  // of the members whose disk is not 0
  bool operator==(const Membership&) const = default;

  bool joint() const { return !outgoing.empty(); }
  bool votes(NodeId node) const { return voters.contains(node) || outgoing.contains(node); }
  bool contains(NodeId node) const { return votes(node) || learners.contains(node); }
  Nodes all() const;
  DiskId disk_of(NodeId node) const {
    const auto found = disks.find(node);
    return found == disks.end() ? DiskId() : found->second;
  }
  void set_disk(NodeId node, DiskId disk);
  // Whether the node is a member with a disk other than this one.
  bool has_other_disk(NodeId node, DiskId disk) const {
    return disk_of(node) != disk && contains(node);
  }

  // The joint state that leads to these voters. REQUIRES: not joint().
  Membership entering(const Nodes& new_voters) const;
  // The state after this joint one. Former voters stay as learners.
  Membership leaving() const;

  // Whether `agrees(node)` is true for a majority of each half.
  template <typename Predicate>
  bool has_quorum(const Predicate& agrees) const {
    const auto majority = [&](const Nodes& half) {
      return static_cast<size_t>(std::ranges::count_if(half, agrees)) >= majority_of(half.size());
    };
    return majority(voters) && (!joint() || majority(outgoing));
  }
  // The highest `index_of(node)` that a majority of each half has reached.
  template <typename Function>
  LogIndex quorum_index(const Function& index_of) const {
    const auto reached = [&](const Nodes& half) {
      std::vector<LogIndex> indexes(half.size());
      std::ranges::transform(half, indexes.begin(), index_of);
      return majority_reached(std::move(indexes));
    };
    return joint() ? std::min(reached(voters), reached(outgoing)) : reached(voters);
  }

  // The data of an entry of EntryKind::kMembership.
  std::string encode() const;
  static Result<Membership> decode(std::string_view bytes);  // kCorrupt
};

// A leader's statement that `members` are the latest, and committed at `index`, an entry of `term`.
struct CommittedMembers {
  Term term;
  LogIndex index;
  Membership members;
};

// "voters 1 2 4, outgoing 1 2 3, learners 5"; node 5 with disk 17 is "5/17".
std::string to_string(const Membership& members);

}  // namespace drumlin::raft
