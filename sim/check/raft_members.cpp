// The part of RaftChecker that follows the members of each group.
#include <fmt/format.h>

#include <algorithm>

#include "sim/check/raft_checker.h"

namespace drumlin::sim {

const raft::Membership& RaftChecker::members_in(const Group& group,
                                                const std::map<LogIndex, Term>& log,
                                                LogIndex last) {
  for (auto change = group.changes.rbegin(); change != group.changes.rend(); ++change) {
    const auto [index, term] = change->first;
    const auto entry = log.find(index);
    if (index <= last && entry != log.end() && entry->second == term) return change->second;
  }
  return group.founders;
}

const raft::Membership& RaftChecker::members(GroupId id, LogIndex index) const {
  const Group& group = groups_.at(id);
  return members_in(group, group.committed, index);
}

const raft::Membership& RaftChecker::members_of(NodeId node, GroupId id) const {
  const Group& group = groups_.at(id);
  return group.changes.empty() ? group.founders : members_in(group, log(node, id));
}

RaftChecker::Replica& RaftChecker::replica_in(Group& group, const raft::Membership& members,
                                              NodeId node) {
  const auto former = group.replaced.upper_bound({node, members.disk_of(node)});
  const bool is_replaced = former != group.replaced.end() && former->first.first == node;
  return is_replaced ? former->second : group.replicas[node];
}

bool RaftChecker::names_former_disk(GroupId id, NodeId node) const {
  const auto& replaced = groups_.at(id).replaced;
  const auto former = replaced.upper_bound({node, members(id).disk_of(node)});
  return swapped_.contains({node, id}) || (former != replaced.end() && former->first.first == node);
}

void RaftChecker::begin_new_disk(NodeId node, GroupId id) {
  Group& group = groups_.at(id);
  group.replaced.emplace(std::pair(node, disk_of_(node)), std::exchange(group.replicas[node], {}));
  swapped_.erase({node, id});
}

std::set<raft::Nodes> RaftChecker::deciding(GroupId id) const {
  std::set<raft::Nodes> out;
  const auto add = [&out](const raft::Membership& members) {
    out.insert(members.voters);
    if (members.joint()) out.insert(members.outgoing);
  };
  add(members(id));
  const auto& changes = groups_.at(id).changes;
  for (auto it = changes.lower_bound({committed(id) + 1, Term()}); it != changes.end(); ++it)
    add(it->second);
  return out;
}

bool RaftChecker::has_all_committed(NodeId node, GroupId id) const {
  const Group& group = groups_.at(id);
  const auto replica = group.replicas.find(node);
  if (replica == group.replicas.end() || !members(id).contains(node) || doubts(node, id) ||
      names_former_disk(id, node)) {
    return false;
  }
  if (group.committed.empty()) return true;
  const auto last = replica->second.stable.find(group.committed.rbegin()->first);
  return last != replica->second.stable.end() && last->second == group.committed.rbegin()->second;
}

bool RaftChecker::has_lost_majority(GroupId id) const {
  const auto& replicas = groups_.at(id).replicas;
  const auto is_lost = [&](NodeId node) {
    return lost_.contains(node) || (members(id).contains(node) && names_former_disk(id, node));
  };
  // A replica that has lost entries may need the lost one for an election. That justifies
  // a restart, but is no reason to spare a node.
  const bool may_restart = members_in_state_ != nullptr;
  const auto has_no_vote = [&](NodeId node) {
    const auto replica = replicas.find(node);
    return is_lost(node) || (may_restart && replica != replicas.end() &&
                             (replica->second.forgetful || replica->second.votes_by_loss));
  };
  return std::ranges::any_of(deciding(id), [&](const raft::Nodes& voters) {
    return std::ranges::any_of(voters, is_lost) &&
           2 * static_cast<size_t>(std::ranges::count_if(voters, has_no_vote)) >= voters.size();
  });
}

bool RaftChecker::is_restart(GroupId id, LogIndex index) const {
  return members_in_state_ != nullptr && index > committed(id);
}

// The new state counts as a committed change of members.
void RaftChecker::restarted(NodeId node, GroupId id, LogIndex index, Term term,
                            const raft::Membership& members) {
  Group& group = groups_.at(id);
  verdict_.evaluated("restart");
  if (!has_lost_majority(id))
    verdict_.safety("restart", place(node, id, index) + ": restarts a shard that has a majority");
  const auto own = group.replicas[node].stable.find(committed(id));
  if (!group.committed.empty() && (own == group.replicas[node].stable.end() ||
                                   own->second != group.committed.rbegin()->second)) {
    verdict_.safety("restart", place(node, id, committed(id)) +
                                   ": is committed, but missing in the restarted shard");
  }
  group.committed[index] = term;
  group.committed_by[index] = term;
  group.changes[{index, term}] = members;
  restarts_[id].insert(index);
  on_restart_(id, index);
}

void RaftChecker::check_members(NodeId node, GroupId id, const raft::Log& log) {
  Group& group = groups_.at(id);
  Replica& replica = group.replicas[node];
  replica.leaving = false;
  // It may have installed a snapshot just before its crash.
  if (replica.empty_since != log.last_index()) replica.empty_since.reset();
  const auto* const entry = log.membership_at(log.last_index());
  const raft::Membership& found = entry == nullptr ? group.founders : entry->members;
  if (found == members_of(node, id)) return;
  verdict_.safety("members", place(node, id, log.last_index()) +
                                 fmt::format(": starts with {}, but its log has {}",
                                             to_string(found), to_string(members_of(node, id))));
}

void RaftChecker::note_change(NodeId node, GroupId id, const raft::Entry& entry) {
  Group& group = groups_.at(id);
  const raft::Membership before = members_in(group, log(node, id), entry.index - 1);
  const auto [change, fresh] = group.changes.emplace(
      std::pair(entry.index, entry.term), raft::Membership::decode(entry.data.view()).value());
  if (!fresh) return;
  verdict_.evaluated("members");
  for (const NodeId voter : change->second.voters) {
    if (before.votes(voter) || !group.replicas[voter].empty_since) continue;
    verdict_.safety("members", place(node, id, entry.index) +
                                   fmt::format(": node {} becomes a voter before it has a state",
                                               voter.value()));
  }
}

void RaftChecker::left(NodeId node, GroupId id, LogIndex index, Term term, bool durable) {
  Group& group = groups_.at(id);
  Replica& replica = group.replicas[node];
  replica.leaving = !durable;
  if (durable) {
    replica.stable = replica.log;
    replica.empty_since = index;
    return;
  }
  verdict_.evaluated("members");
  const auto proof = group.committed.find(index);
  if (proof == group.committed.end() || proof->second != term ||
      members(id, index).contains(node)) {
    return verdict_.safety("members",
                           place(node, id, index) + ": leaves, but no removal is committed there");
  }
  if (!replica.log.empty() && std::pair(replica.log.rbegin()->second, replica.log.rbegin()->first) >
                                  std::pair(term, index)) {
    verdict_.safety("members", place(node, id, index) + ": leaves, although it has later entries");
  }
  replica.log = {group.committed.begin(), std::next(proof)};
  for (const auto& [at, its_term] : replica.log) {
    const auto stored = replica.stable.find(at);
    if (stored == replica.stable.end() || stored->second != its_term)
      replica.skipped_by_leaving.insert(at);
  }
  replica.stable.clear();  // after a crash either log may come back
}

void RaftChecker::rebuilt(NodeId node, GroupId id) {
  Replica& replica = groups_.at(id).replicas[node];
  if (replica.leaving) {
    verdict_.safety("members", place(node, id, replica.applied) +
                                   ": deletes its state before the disk has its removal");
  }
  replica.applied = LogIndex();
}

}  // namespace drumlin::sim
