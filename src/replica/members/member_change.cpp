#include "replica/members/member_change.h"

#include <algorithm>

namespace drumlin::replica {

MemberChange next_member_change(const MoveFacts& facts) {
  using Step = MemberChange::Step;
  const raft::Membership& members = facts.members;
  const raft::Nodes& voters = facts.target.voters;
  raft::Nodes remaining = members.voters;
  std::erase_if(remaining, [&](NodeId node) { return facts.retired.contains(node); });
  if (remaining != members.voters && !remaining.empty())
    return {Step::kChangeVoters, {}, std::move(remaining)};
  // Whatever only a retired disk has is lost, so its removal does not wait for the bodies.
  for (const NodeId node : facts.retired) {
    if (members.learners.contains(node)) return {Step::kRemoveLearner, node};
  }
  for (const NodeId node : facts.target.all()) {
    if (!members.contains(node) && facts.serve_level.contains(node))
      return {Step::kAddLearner, node};
  }
  if (voters != members.voters) {
    // The planner may not know yet that the shard has grown.
    if (voters.size() < std::min(members.voters.size(), facts.copies)) return {};
    // A voter that is down may stay, unless there will be fewer: the rest must be a majority.
    const bool shrinks = voters.size() < members.voters.size();
    const bool ready = std::ranges::all_of(voters, [&](NodeId node) {
      return facts.ready.contains(node) || (members.votes(node) && !shrinks);
    });
    return ready ? MemberChange{Step::kChangeVoters, {}, voters} : MemberChange();
  }
  // A former voter may have the last copy of a large body.
  for (const NodeId node : members.learners) {
    if (!facts.target.contains(node) && facts.has_all_bodies) return {Step::kRemoveLearner, node};
  }
  return {};
}

}  // namespace drumlin::replica
