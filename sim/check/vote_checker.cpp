#include "sim/check/vote_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/parts.h"

namespace drumlin::sim {
namespace {

constexpr Duration kAskEvery = 50ms;

}  // namespace

VoteChecker::VoteChecker(World& world, Cluster& cluster)
    : world_(world), cluster_(cluster), raft_(cluster.raft()), verdict_(cluster.verdict()) {
  cluster.replica_events().listen([this](const ReplicaEvent& event) {
    using What = ReplicaEvent::What;
    if (event.what == What::kReceived && event.message->type == raft::MessageType::kVote)
      asked(event);
    if (event.what == What::kSending && event.message->type == raft::MessageType::kVoteReply &&
        !event.message->reject)
      granted(event);
    if (event.what == What::kStarted && !raft_.lost_entries(event.node, event.group).empty())
      world_.at(world_.now() + kAskEvery,
                [this, node = event.node, group = event.group] { ask_damaged(node, group); });
  });
}

std::optional<std::pair<LogIndex, Term>> VoteChecker::newest_applied(
    GroupId group, const std::map<LogIndex, Term>& entries) const {
  const auto& applied = raft_.history(group);
  const auto newest = std::find_if(entries.rbegin(), entries.rend(), [&](const auto& entry) {
    const auto found = applied.find(entry.first);
    return found != applied.end() && found->second.term == entry.second;
  });
  if (newest == entries.rend()) return std::nullopt;
  return *newest;
}

// A copy of the core gets the request of a candidate that lacks only the newest lost entry.
void VoteChecker::ask_damaged(NodeId node, GroupId group) {
  const auto number = static_cast<uint32_t>(node.value());
  const auto lost = newest_applied(group, raft_.lost_entries(node, group));
  if (!lost || !cluster_.running(number) || !cluster_.is_observed()) return;
  world_.at(world_.now() + kAskEvery, [=, this] { ask_damaged(node, group); });
  // An old copy of a disk cannot know what it lacks. DiskSwaps checks that nobody talks to it.
  if (!cluster_.takes_part(number) || raft_.is_refused(node)) return;
  const auto* const replica =
      cluster_.node(number)->parts().replicas->group(static_cast<uint32_t>(group.value()));
  const auto before = raft_.history(group).find(LogIndex(lost->first.value() - 1));
  if (replica == nullptr || replica->core().damage().mark == 0 ||
      replica->core().role() == raft::Role::kLeader || before == raft_.history(group).end())
    return;
  raft::Raft core = replica->core();
  raft::Message request;
  request.type = raft::MessageType::kPreVote;
  request.from = NodeId(Cluster::kMaxNodes + 1);
  request.to = node;
  request.term = core.term() + 1;
  request.index = before->first;
  request.log_term = before->second.term;
  request.transfer = true;  // so that it is answered although there is a leader
  core.step(request);
  for (const raft::Message& answer : core.take_output().messages) {
    if (answer.to != request.from) continue;
    verdict_.evaluated("vote");
    if (answer.reject || answer.mark != 0) continue;
    verdict_.safety("vote", fmt::format("node {}, shard {}: has lost the applied entry {}, and "
                                        "would vote without a doubt for a candidate that lacks it",
                                        node.value(), group.value(), lost->first.value()));
  }
}

// Only the first request counts, because the voter may get more entries before its answer leaves.
void VoteChecker::asked(const ReplicaEvent& event) {
  const auto [known, first] =
      lacking_.try_emplace({event.group, event.term, event.node, event.peer});
  if (!first) return;
  const auto newest = newest_applied(event.group, raft_.log(event.node, event.group));
  if (!newest) return;
  if (std::pair(event.message->log_term, event.message->index) <
      std::pair(newest->second, newest->first))
    known->second = newest->first;
}

void VoteChecker::granted(const ReplicaEvent& event) {
  verdict_.evaluated("vote");
  const std::optional<LogIndex> lacking =
      lacking_[{event.group, event.term, event.node, event.peer}];
  if (!lacking) return;
  verdict_.safety(
      "vote",
      fmt::format(
          "node {}, shard {}: votes in term {} for node {}, which lacks the committed entry {}",
          event.node.value(), event.group.value(), event.term.value(), event.peer.value(),
          lacking->value()));
}

}  // namespace drumlin::sim
