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

const Membership& MembershipChecker::committed() const {
  for (auto change = changes_.rbegin(); change != changes_.rend(); ++change) {
    if (holds(committed_, change->first.first, change->first.second)) return change->second;
  }
  return cluster_.founders();
}

void MembershipChecker::stepped(NodeId id, const Message& m) {
  const bool from_leader = m.type == MessageType::kAppend || m.type == MessageType::kHeartbeat;
  if (from_leader && m.term == cluster_.node(id).raft->term()) silent_ticks_[id] = 0;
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
  if (m.type == MessageType::kVoteReply && !m.reject) {
    bool& undoubted = grants_[{m.to, m.term}][id];
    undoubted = undoubted || m.mark == 0;
  } else if (m.type == MessageType::kTimeoutNow) {
    require(newest(id).members.voters.contains(m.to), "not to a voter that stays: ", Line{m});
  } else if (m.type == MessageType::kPreVote) {
    const InForce now = newest(id);
    const bool demotion_is_open = now.index > cluster_.node(id).raft->commit() &&
                                  in_force(id, now.index - 1).members.votes(id);
    const bool has_waited =
        silent_ticks_[id] > uint64_t{8} * cluster_.options().knobs.election_ticks_min;
    require(now.members.votes(id) || demotion_is_open || has_waited, id,
            " campaigns, but is no voter");
  }
}

void MembershipChecker::elected(NodeId id, bool in_full) const {
  const Cluster::Node& node = cluster_.node(id);
  Nodes all = {id};
  Nodes remembering;
  const LogIndex last = node.raft->last_index() - 1;  // without its first entry as leader
  if (LogEnd(node.raft->log().term_at(last), last) >= node.disk.damage.bound())
    remembering.insert(id);
  if (const auto grants = grants_.find({id, node.raft->term()}); grants != grants_.end()) {
    for (const auto& [voter, remembers] : grants->second) {
      all.insert(voter);
      if (remembers) remembering.insert(voter);
    }
  }
  const Membership& members = newest(id).members;
  for (const Nodes* half : {&members.voters, &members.outgoing}) {
    require(in_full ? common(*half, all) == half->size()
                    : is_majority(*half, all) && 2 * common(*half, remembering) >= half->size(),
            id, " leads term ", node.raft->term(), " with too few votes");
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
  for (const NodeId voter : now.members.voters) {
    const Progress& progress = raft.progress().at(voter);
    require(!progress.sound || progress.match < raft.commit(), id,
            " stays leader after its demotion");
  }
}

}  // namespace drumlin::raft::sim
