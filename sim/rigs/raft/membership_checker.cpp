#include "sim/rigs/raft/membership_checker.h"

#include <algorithm>

namespace drumlin::raft::sim {
namespace {

size_t common(const Nodes& half, const Nodes& nodes) {
  return static_cast<size_t>(
      std::ranges::count_if(half, [&](NodeId node) { return nodes.contains(node); }));
}

bool is_majority(const Nodes& half, const Nodes& nodes) {
  return half.empty() || 2 * common(half, nodes) > half.size();
}

}  // namespace

MembershipChecker::InForce MembershipChecker::in_force(NodeId id, LogIndex index) const {
  const Log& log = cluster_.node(id).raft->log();
  for (auto change = changes_.rbegin(); change != changes_.rend(); ++change) {
    const auto& [at, term] = change->first;
    if (at > index) continue;
    if (at <= log.start() ? holds(committed_, at, term) : log.matches(at, term))
      return {at, change->second};
  }
  return {LogIndex(), cluster_.founders()};
}

bool MembershipChecker::is_quorum(NodeId id, const Nodes& nodes) const {
  const Membership& members = newest(id).members;
  return is_majority(members.voters, nodes) && is_majority(members.outgoing, nodes);
}

void MembershipChecker::stepped(NodeId id, const Message& m) {
  if (m.type == MessageType::kPreVote && cluster_.node(id).raft->leader() == NodeId())
    unanswered_ = m.from;
}

void MembershipChecker::output(NodeId id, const Output& output, const Nodes& incomplete) {
  for (const Output::Append& append : output.appends) {
    for (const Entry& entry : append.entries) {
      if (entry.kind != EntryKind::kMembership) continue;
      const auto next = Membership::decode(entry.data.view());
      require(next.ok(), id, " appends malformed members");
      if (changes_.emplace(std::pair(entry.index, entry.term), *next).second)
        check_change(id, entry, *next, incomplete);
    }
  }
  for (const Message& m : output.messages)
    check_sent(id, m);
}

void MembershipChecker::check_change(NodeId id, const Entry& entry, const Membership& next,
                                     const Nodes& incomplete) const {
  const Raft& raft = *cluster_.node(id).raft;
  const InForce before = in_force(id, entry.index - 1);
  require(before.index <= raft.commit(), id, " changes the members before change ", before.index,
          " is committed");
  require(raft.log().term_at(raft.commit()) == entry.term, id,
          " changes the members before it has committed an entry of its term");
  const bool enters = before.members.outgoing.empty() && next.outgoing == before.members.voters;
  require(enters || (next.voters == before.members.voters && next.outgoing.empty()), id,
          " changes the voters without a joint state");
  for (const NodeId voter : next.voters) {
    if (before.members.voters.contains(voter)) continue;
    const Disk& disk = cluster_.node(voter).disk;
    const bool filled = disk.damage.mark != 0 || disk.log.size() >= before.index.value();
    require(before.members.learners.contains(voter) && filled && !incomplete.contains(voter), id,
            " promotes ", voter, ", which is no complete learner");
  }
}

void MembershipChecker::check_sent(NodeId id, const Message& m) {
  if (m.type == MessageType::kPreVoteReply) unanswered_ = NodeId();
  const bool is_learner = newest(id).members.learners.contains(id);
  if (m.type == MessageType::kPreVoteReply && m.reject && is_learner) refusing_learners_.insert(id);
  if (m.type == MessageType::kVoteReply && !m.reject) {
    const Damage& damage = cluster_.node(id).disk.damage;
    grants_[{m.to, m.term}][id] = damage.mark == 0 || damage.known_index != LogIndex();
  } else if (m.type == MessageType::kTimeoutNow) {
    require(newest(id).members.voters.contains(m.to), "not to a voter that stays: ", Line{m});
  } else if (m.type == MessageType::kPreVote) {
    const InForce now = newest(id);
    const bool demotion_is_open = now.index > cluster_.node(id).raft->commit() &&
                                  in_force(id, now.index - 1).members.votes(id);
    const bool has_blocked = is_learner && refusing_learners_.contains(id);
    require(now.members.votes(id) || demotion_is_open || has_blocked, id,
            " campaigns, but is no voter");
  }
}

void MembershipChecker::elected(NodeId id) const {
  const Cluster::Node& node = cluster_.node(id);
  Nodes all = {id};
  Nodes remembering;
  if (node.disk.damage.mark == 0) remembering.insert(id);
  if (const auto grants = grants_.find({id, node.raft->term()}); grants != grants_.end()) {
    for (const auto& [voter, remembers] : grants->second) {
      all.insert(voter);
      if (remembers) remembering.insert(voter);
    }
  }
  const Membership& members = newest(id).members;
  for (const Nodes* half : {&members.voters, &members.outgoing}) {
    require(is_majority(*half, remembering) || common(*half, all) == half->size(), id,
            " leads term ", node.raft->term(), " with too few votes");
  }
}

void MembershipChecker::settled(NodeId id) const {
  const Raft& raft = *cluster_.node(id).raft;
  require(unanswered_ == NodeId(), id, " ignores candidate ", unanswered_);
  const InForce now = newest(id);
  if (raft.members() != now.members) {
    throw Violation(id.to_string() + " has " + to_string(raft.members()) + ", but its log says " +
                    to_string(now.members));
  }
  const bool demoted = !now.members.votes(id) && now.index <= raft.commit() &&
                       raft.log().matches(raft.commit(), raft.term());
  if (!demoted || raft.role() != Role::kLeader || raft.transferee() != NodeId()) return;
  Nodes electors;
  bool has_successor = false;
  for (const NodeId voter : now.members.voters) {
    const Progress& progress = raft.progress().at(voter);
    if (progress.mark != 0 || progress.match < raft.commit()) continue;
    electors.insert(voter);
    has_successor = has_successor || progress.sound;
  }
  require(!has_successor || !is_majority(now.members.voters, electors), id,
          " stays leader after its demotion");
}

}  // namespace drumlin::raft::sim
