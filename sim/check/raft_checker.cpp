#include "sim/check/raft_checker.h"

#include <fmt/format.h>

#include <algorithm>

namespace drumlin::sim {

RaftChecker::RaftChecker(Verdict& verdict, std::map<GroupId, std::vector<NodeId>> founders,
                         OnPlatter on_platter)
    : verdict_(verdict), on_platter_(std::move(on_platter)) {
  for (const auto& [id, nodes] : founders) {
    groups_[id].founders.voters = {nodes.begin(), nodes.end()};
    for (const NodeId node : nodes)
      groups_[id].replicas[node].empty_since.reset();
  }
}

std::string RaftChecker::place(NodeId node, GroupId group, LogIndex index) {
  return fmt::format("node {}, shard {}, index {}", node.value(), group.value(), index.value());
}

const std::map<LogIndex, RaftChecker::Applied>& RaftChecker::history(GroupId group) const {
  static const std::map<LogIndex, Applied> kNone;
  const auto it = groups_.find(group);
  return it == groups_.end() ? kNone : it->second.applied;
}

LogIndex RaftChecker::committed(GroupId group) const {
  const auto it = groups_.find(group);
  if (it == groups_.end() || it->second.committed.empty()) return {};
  return it->second.committed.rbegin()->first;
}

const std::map<LogIndex, Term>& RaftChecker::log(NodeId node, GroupId group) const {
  static const std::map<LogIndex, Term> kNone;
  const auto it = groups_.find(group);
  if (it == groups_.end()) return kNone;
  const auto replica = it->second.replicas.find(node);
  return replica == it->second.replicas.end() ? kNone : replica->second.log;
}

bool RaftChecker::needs_more(const std::function<bool(NodeId)>& in_set) const {
  return std::any_of(groups_.begin(), groups_.end(), [&](const auto& entry) {
    raft::Nodes voters;
    for (const raft::Nodes& half : deciding(entry.first))
      voters.insert(half.begin(), half.end());
    const bool all_in = std::all_of(voters.begin(), voters.end(), in_set);
    return !all_in && std::any_of(voters.begin(), voters.end(), [&](NodeId voter) {
      const auto replica = entry.second.replicas.find(voter);
      return in_set(voter) && replica != entry.second.replicas.end() && replica->second.forgetful;
    });
  });
}

bool RaftChecker::needs_damaged_voter(const std::function<bool(NodeId)>& can_vote) const {
  for (const auto& entry : groups_) {
    const auto remembers = [&](NodeId voter) {
      const auto replica = entry.second.replicas.find(voter);
      return can_vote(voter) &&
             (replica == entry.second.replicas.end() || !replica->second.forgetful);
    };
    for (const raft::Nodes& half : deciding(entry.first)) {
      const auto able = static_cast<size_t>(std::ranges::count_if(half, can_vote));
      const auto sound = static_cast<size_t>(std::ranges::count_if(half, remembers));
      if (able < half.size() && sound < able && sound < raft::majority_of(half.size())) return true;
    }
  }
  return false;
}

bool RaftChecker::doubts(NodeId node, GroupId group) const {
  const auto it = groups_.find(group);
  if (it == groups_.end()) return false;
  const auto replica = it->second.replicas.find(node);
  return replica != it->second.replicas.end() &&
         (replica->second.forgetful || replica->second.votes_by_loss);
}

bool RaftChecker::witnesses_lost() const {
  return std::ranges::any_of(groups_, [this](const auto& entry) {
    const auto& replicas = entry.second.replicas;
    const auto has_lost = [&](NodeId voter) {
      return replicas.contains(voter) && replicas.at(voter).has_certain_loss;
    };
    return std::ranges::any_of(deciding(entry.first), [&](const raft::Nodes& half) {
      return 2 * static_cast<size_t>(std::ranges::count_if(half, has_lost)) > half.size();
    });
  });
}

void RaftChecker::recovered(NodeId node, GroupId group, const raft::HardState& state,
                            const raft::Log& log, const raft::Damage& damage) {
  if (swapped_.contains({node, group}) && disk_of_(node) > used_disks_[node])
    begin_new_disk(node, group);
  Replica& replica = groups_[group].replicas[node];
  verdict_.evaluated("recovery");
  const raft::HardState& known = replica.durable_state;
  // A swapped disk may take part only after an operator's command, and must report that it has lost
  // everything.
  const bool same_disk = !swapped_.contains({node, group});
  // An old image of an unsynced log can be empty too, but its loss is not certain.
  const bool takes_over =
      !same_disk && damage.mark != 0 && damage.certain() && log.last_index() == LogIndex();
  if (takes_over) taken_over(node, group, state);
  if (same_disk &&
      (state.term < known.term ||
       (state.term == known.term && known.vote != NodeId() && state.vote != known.vote))) {
    verdict_.safety(
        "recovery",
        fmt::format("node {}, shard {}: term {} vote {} was on the disk, term {} vote {} "
                    "came back",
                    node.value(), group.value(), known.term.value(), known.vote.value(),
                    state.term.value(), state.vote.value()));
  }
  // The node may have died right after the restart.
  const auto* const first_members = log.membership_at(log.start());
  if (is_restart(group, log.start()) && first_members != nullptr)
    restarted(node, group, log.start(), log.term_at(log.start()), first_members->members);
  // The log may begin only after committed entries, for which the applied state stands.
  const auto& committed = groups_[group].committed;
  const auto start = committed.find(log.start());
  if (log.start() != LogIndex() &&
      (start == committed.end() || start->second != log.term_at(log.start()))) {
    verdict_.safety("recovery", place(node, group, log.start()) +
                                    ": the log begins after what nobody committed");
  }
  // A snapshot replaces the entries that conflict with it, even if the node dies before it says so.
  const auto own = replica.stable.find(log.start());
  if (own != replica.stable.end() && own->second != log.term_at(log.start())) {
    replica.stable.erase(own, replica.stable.end());
  }
  for (auto it = replica.stable.lower_bound(log.start()); it != replica.stable.end(); ++it) {
    const auto& [index, term] = *it;
    if (index > log.last_index() || log.term_at(index) != term) {
      const bool never_stored =
          replica.only_in_state.contains(index) || replica.skipped_by_leaving.contains(index);
      if (damaged_.contains(node) && never_stored) continue;
      replica.lost[index] = term;
      // Only a disk that was replaced, or was damaged and says so, may lack synced entries.
      if (!same_disk || (damage.mark != 0 && damaged_.contains(node))) continue;
      verdict_.safety("recovery",
                      place(node, group, index) + ": was durable and did not come back");
      break;
    }
  }
  replica.only_in_state.clear();
  std::erase_if(replica.skipped_by_leaving, [&](LogIndex index) { return index > log.start(); });
  replica.forgetful = damage.mark != 0 && damage.index == LogIndex();
  replica.votes_by_loss = damage.mark != 0 && !replica.forgetful;
  replica.has_certain_loss = damage.certain();
  if (damage.mark == 0 && same_disk) replica.lost.clear();
  // The recovered log is durable, because opening it has synced it.
  replica.pending.clear();
  replica.log.clear();
  replica.log.insert(committed.begin(), committed.lower_bound(log.start()));
  for (LogIndex i = std::max(log.start(), LogIndex(1)); i <= log.last_index(); ++i)
    replica.log[i] = log.term_at(i);
  replica.stable = replica.log;
  if (same_disk) replica.durable_state = state;
  replica.commit = replica.applied = LogIndex();
  check_members(node, group, log);
}

// A new disk must not vote again in a term in which the lost disk had voted. There are two
// exceptions. A vote of the lost disk for its own node that no other node supported cannot have
// elected a leader. And a term that only lost disks have entered has left no entry and no leader.
void RaftChecker::taken_over(NodeId node, GroupId id, const raft::HardState& state) {
  Group& group = groups_[id];
  raft::HardState& known = group.replicas[node].durable_state;
  verdict_.evaluated("take_over");
  const bool alone =
      known.vote == node &&
      std::none_of(group.replicas.begin(), group.replicas.end(), [&](const auto& other) {
        return other.first != node && other.second.durable_state.term == known.term &&
               other.second.durable_state.vote == node;
      });
  const bool is_forgotten = std::ranges::none_of(group.replicas, [&](const auto& other) {
    return !swapped_.contains({other.first, id}) && other.second.durable_state.term >= known.term;
  });
  const bool may_vote_again =
      state.term < known.term ||
      (state.term == known.term && state.vote != known.vote && state.vote != node);
  if (may_vote_again && !alone && !is_forgotten && known.vote != NodeId()) {
    verdict_.safety(
        "take_over",
        fmt::format("node {}, shard {}: the lost disk had voted for node {} in term {}; the "
                    "new one is in term {}, with a vote to give",
                    node.value(), id.value(), known.vote.value(), known.term.value(),
                    state.term.value()));
  }
  known = state;
  swapped_.erase({node, id});
  // Such a term may get another leader.
  Term remembered;
  for (const auto& [other, replica] : group.replicas) {
    if (!swapped_.contains({other, id}))
      remembered = std::max(remembered, replica.durable_state.term);
  }
  group.leaders.erase(group.leaders.upper_bound(remembered), group.leaders.end());
}

void RaftChecker::claims_damage(NodeId node, std::string_view what) {
  verdict_.evaluated("damage");
  if (damaged_.contains(node)) return;
  verdict_.safety("damage",
                  fmt::format("node {} reports {}, on a disk that is sound", node.value(), what));
}

void RaftChecker::claims_damage(std::string_view what) {
  verdict_.evaluated("damage");
  if (damaged_.empty())
    verdict_.safety("damage", fmt::format("{}, though all disks are sound", what));
}

void RaftChecker::healed(NodeId node, GroupId id) {
  Group& group = groups_[id];
  Replica& replica = group.replicas[node];
  verdict_.evaluated("heal");
  for (const auto& [index, term] : replica.lost) {
    const auto committed = group.committed.find(index);
    if (committed == group.committed.end() || committed->second != term) continue;
    const auto entry = replica.stable.find(index);
    if (entry == replica.stable.end() || entry->second != term) {
      verdict_.safety("heal", place(node, id, index) +
                                  ": lost, committed, and not back when the "
                                  "node calls itself whole");
      break;
    }
  }
  replica.forgetful = replica.votes_by_loss = false;
  replica.has_certain_loss = false;
  replica.lost.clear();
}

void RaftChecker::sending(NodeId node, GroupId group, const raft::Message& message) {
  const Replica& replica = groups_[group].replicas[node];
  if (message.reject) return;
  if (message.type == raft::MessageType::kVoteReply) {
    verdict_.evaluated("gate");
    const raft::HardState& state = replica.durable_state;
    if (state.term < message.term || (state.term == message.term && state.vote != message.to)) {
      verdict_.safety(
          "gate",
          fmt::format("node {}, shard {}: granted its vote of term {} to node {} "
                      "before the disk had it",
                      node.value(), group.value(), message.term.value(), message.to.value()));
    }
  } else if (message.type == raft::MessageType::kAppendReply && message.index > LogIndex()) {
    verdict_.evaluated("gate");
    // Everything up to the acknowledged index must be durable, with the terms of the present log.
    const auto entry = replica.stable.find(message.index);
    const auto logged = replica.log.find(message.index);
    if (entry == replica.stable.end() || logged == replica.log.end() ||
        entry->second != logged->second) {
      const LogIndex stable = replica.stable.empty() ? LogIndex() : replica.stable.rbegin()->first;
      verdict_.safety(
          "gate",
          fmt::format("{}: acknowledged to the leader of term {} before the disk had it "
                      "(the entry is of term {}, the disk has the log up to {})",
                      place(node, group, message.index), message.term.value(),
                      logged == replica.log.end() ? 0 : logged->second.value(), stable.value()));
    }
  }
}

void RaftChecker::became_leader(NodeId node, GroupId id, Term term, LogIndex last) {
  Group& group = groups_[id];
  verdict_.evaluated("election");
  const auto [it, fresh] = group.leaders.emplace(term, node);
  if (!fresh && it->second != node) {
    verdict_.safety("election",
                    fmt::format("shard {}, term {}: both node {} and node {} lead", id.value(),
                                term.value(), it->second.value(), node.value()));
  }
  const raft::Membership& members = members_of(node, id);
  const auto has_voted = [&](NodeId voter) {
    const raft::HardState& state = replica_in(group, members, voter).durable_state;
    return state.term > term || (state.term == term && state.vote == node);
  };
  if (!members.has_quorum(has_voted)) {
    verdict_.safety(
        "election",
        fmt::format("shard {}, term {}: node {} leads with {} of {} votes on disk", id.value(),
                    term.value(), node.value(), std::ranges::count_if(members.voters, has_voted),
                    members.voters.size()));
  }
  verdict_.evaluated("completeness");
  const Replica& replica = group.replicas[node];
  for (auto c = group.committed.rbegin(); c != group.committed.rend(); ++c) {
    if (group.committed_by[c->first] >= term) continue;
    const auto entry = replica.log.find(c->first);
    if (c->first > last || entry == replica.log.end() || entry->second != c->second) {
      verdict_.safety(
          "completeness",
          place(node, id, c->first) + fmt::format(": committed in term {}, missing in the log of "
                                                  "the leader of term {}",
                                                  c->second.value(), term.value()));
      return;
    }
  }
}

void RaftChecker::appended(NodeId node, GroupId group, std::span<const raft::Entry> entries) {
  Replica& replica = groups_[group].replicas[node];
  for (const raft::Entry& entry : entries) {
    if (entry.kind == raft::EntryKind::kMembership) note_change(node, group, entry);
    replica.log.erase(replica.log.lower_bound(entry.index), replica.log.end());
    replica.log[entry.index] = entry.term;
    // After a crash either the old or the new record may be at this place.
    replica.stable.erase(replica.stable.lower_bound(entry.index), replica.stable.end());
  }
  if (entries.empty()) return;
  for (PendingAppend& earlier : replica.pending)
    earlier.intact = std::min(earlier.intact, entries.front().index - 1);
  replica.pending.push_back({entries.back().index, entries.back().term, entries.back().index});
}

void RaftChecker::durable(NodeId node, GroupId group, LogIndex index, Term term) {
  Replica& replica = groups_[group].replicas[node];
  LogIndex intact;
  const auto append = std::ranges::find_if(replica.pending, [&](const PendingAppend& each) {
    return each.last == index && each.term == term;
  });
  if (append != replica.pending.end()) {
    intact = append->intact;
    replica.pending.erase(replica.pending.begin(), std::next(append));
  }
  if (const auto entry = replica.log.find(index);
      entry == replica.log.end() || entry->second != term) {
    // Its end was replaced since. The entries before that place are durable all the same.
    if (!replica.log.contains(intact) || replica.stable.contains(intact)) return;
    index = intact;
  }
  verdict_.evaluated("durability");
  if (!on_platter_(node, group, index)) {
    verdict_.safety("durability",
                    place(node, group, index) + ": called durable, but a power cut would lose it");
    return;
  }
  const LogIndex from = replica.stable.empty() ? LogIndex() : replica.stable.rbegin()->first;
  for (auto it = replica.log.upper_bound(from); it != replica.log.end() && it->first <= index;
       ++it) {
    replica.stable[it->first] = it->second;
  }
}

void RaftChecker::voted(NodeId node, GroupId group, Term term, NodeId vote) {
  Replica& replica = groups_[group].replicas[node];
  raft::HardState& state = replica.durable_state;
  verdict_.evaluated("vote");
  used_disks_[node] = std::max(used_disks_[node], disk_of_(node));
  // At its start a replica stores the term of its last entry, if that is later than its own. On an
  // outdated disk this is an old term, but it comes from no other node and gives no vote.
  const bool from_own_log = vote == NodeId() && !replica.log.empty() &&
                            replica.log.rbegin()->second == term &&
                            swapped_.contains({node, group});
  if (from_own_log && term < state.term) return;
  if (term < state.term || (term == state.term && state.vote != NodeId() && vote != state.vote)) {
    const auto words = [](Term in, NodeId whom) {
      return fmt::format("term {} and {}", in.value(),
                         whom == NodeId() ? "no vote" : "a vote for node " + whom.to_string());
    };
    verdict_.safety(
        "vote", fmt::format("node {}, shard {}: has {} on its disk, after it had {}", node.value(),
                            group.value(), words(term, vote), words(state.term, state.vote)));
  }
  state = {term, vote};
}

void RaftChecker::committed(NodeId node, GroupId id, LogIndex index, Term term, Term leading) {
  Group& group = groups_[id];
  Replica& replica = group.replicas[node];
  if (leading != Term() && term != leading) {
    verdict_.safety(
        "commit",
        place(node, id, index) +
            fmt::format(
                ": is of term {}, but the leader of term {} commits it by counting its copies",
                term.value(), leading.value()));
  }
  if (index < replica.commit) {
    verdict_.safety("commit",
                    place(node, id, index) +
                        fmt::format(": the commit index was {} before", replica.commit.value()));
  }
  for (auto it = replica.log.upper_bound(replica.commit);
       it != replica.log.end() && it->first <= index; ++it) {
    verdict_.evaluated("commit");
    const auto [known, fresh] = group.committed.emplace(it->first, it->second);
    if (!fresh && known->second != it->second) {
      verdict_.safety("commit", place(node, id, it->first) +
                                    fmt::format(": committed with term {}, elsewhere with term {}",
                                                it->second.value(), known->second.value()));
    }
    // A leader commits by counting replicas of an entry of its own term: this one.
    if (fresh) group.committed_by[it->first] = term;
    const bool alone = leading == Term() && members_in_state_ != nullptr && has_lost_majority(id);
    if (fresh && !alone) check_majority(node, id, group, it->first, it->second);
  }
  if (replica.log.find(index) == replica.log.end()) {
    verdict_.safety("commit", place(node, id, index) + ": committed, but not in the node's log");
  }
  replica.commit = index;
}

void RaftChecker::check_majority(NodeId node, GroupId id, Group& group, LogIndex index, Term term) {
  const auto holds_in = [&](const raft::Membership& members, NodeId voter) {
    const Replica& replica = replica_in(group, members, voter);
    const auto entry = replica.stable.find(index);
    // A leader may count an acknowledgement from before the disk lost the entry. That is why the
    // vote of such a replica does not count.
    const auto lost = replica.lost.find(index);
    const bool had = lost != replica.lost.end() && lost->second == term;
    return had || (entry != replica.stable.end() && entry->second == term);
  };
  verdict_.evaluated("durability");
  // The leader counts among its latest members, and may have appended the next change since.
  const auto& log = group.replicas[node].log;
  const raft::Membership& members = members_in(group, log, index);
  const auto holds = std::bind_front(holds_in, std::cref(members));
  if (members.has_quorum(holds)) return;
  const auto next = group.changes.lower_bound({index, Term()});
  if (std::any_of(next, group.changes.end(), [&](const auto& change) {
        const auto own = log.find(change.first.first);
        return own != log.end() && own->second == change.first.second &&
               change.second.has_quorum(std::bind_front(holds_in, std::cref(change.second)));
      })) {
    return;
  }
  verdict_.safety("durability",
                  place(node, id, index) + fmt::format(": committed while {} of {} disks hold it",
                                                       std::ranges::count_if(members.voters, holds),
                                                       members.voters.size()));
}

void RaftChecker::applied(NodeId node, GroupId id, LogIndex index, Term term,
                          std::string_view command, std::string_view reply) {
  Group& group = groups_[id];
  verdict_.evaluated("apply");
  const auto committed = group.committed.find(index);
  if (committed == group.committed.end() || committed->second != term) {
    verdict_.safety("apply",
                    place(node, id, index) + ": applied, but never committed with this term");
  }
  Replica& replica = group.replicas[node];
  replica.applied = index;
  const auto own = replica.stable.find(index);
  if (own == replica.stable.end() || own->second != term) {
    verdict_.safety("apply",
                    place(node, id, index) + ": applied before the node's own disk had it");
  }
  const auto it = group.applied.find(index);
  if (it == group.applied.end()) {
    group.applied.emplace(index, Applied{term, std::string(command), std::string(reply)});
    return;
  }
  const auto again = group.replies_after_salvage.find(index);
  const bool salvaged = again != group.replies_after_salvage.end();
  if (salvaged && !again->second) again->second = reply;
  if (it->second.command != command || (salvaged ? *again->second : it->second.reply) != reply) {
    verdict_.safety("apply", place(node, id, index) + ": two nodes applied it differently");
  }
}

void RaftChecker::salvaged(GroupId id, LogIndex index) {
  Group& group = groups_[id];
  for (auto later = group.applied.upper_bound(index); later != group.applied.end(); ++later)
    group.replies_after_salvage[later->first].reset();
}

// The snapshot's content is checked by the digests of the replicas, and by later entries.
void RaftChecker::installed(NodeId node, GroupId id, LogIndex index, Term term) {
  Group& group = groups_[id];
  Replica& replica = group.replicas[node];
  verdict_.evaluated("snapshot");
  if (is_restart(id, index))
    restarted(node, id, index, term, members_in_state_(node, id).value_or(group.founders));
  const auto committed = group.committed.find(index);
  if (committed == group.committed.end() || committed->second != term) {
    verdict_.safety("snapshot",
                    place(node, id, index) + ": a snapshot of what nobody committed was installed");
    return;
  }
  if (index <= replica.applied) {
    verdict_.safety("snapshot", place(node, id, index) +
                                    fmt::format(": a snapshot took the place of the state after {}",
                                                replica.applied.value()));
  }
  replica.applied = index;
  replica.empty_since.reset();
  for (auto it = group.committed.begin(); it != std::next(committed); ++it) {
    const auto stable = replica.stable.find(it->first);
    if (stable == replica.stable.end() || stable->second != it->second) {
      replica.only_in_state.insert(it->first);
    }
  }
  const auto own = replica.log.find(index);
  if (own == replica.log.end() || own->second != term) {
    replica.pending.clear();
    replica.log.clear();
    replica.stable.clear();
  }
  const auto end = std::next(committed);
  for (auto it = group.committed.begin(); it != end; ++it) {
    replica.log[it->first] = it->second;
    replica.stable[it->first] = it->second;
  }
}

void RaftChecker::acknowledged(NodeId node, GroupId id, LogIndex index, Term term,
                               std::string_view reply) {
  const Group& group = groups_[id];
  verdict_.evaluated("acknowledge");
  const auto applied = group.applied.find(index);
  if (applied == group.applied.end() || applied->second.term != term ||
      applied->second.reply != reply) {
    verdict_.safety("acknowledge", place(node, id, index) +
                                       ": a proposer was told what is not this entry's reply");
  }
}

void RaftChecker::refused(NodeId node, GroupId id, LogIndex index, Term term) {
  const Group& group = groups_[id];
  verdict_.evaluated("acknowledge");
  const auto applied = group.applied.find(index);
  if (applied != group.applied.end() && applied->second.term != term) return;
  verdict_.safety("acknowledge", place(node, id, index) +
                                     ": a proposer was told that its command is not done, though "
                                     "no other entry has taken its place");
}

void RaftChecker::read_served(NodeId node, GroupId id, LogIndex read_index, LogIndex applied) {
  verdict_.evaluated("read");
  if (applied < read_index) {
    verdict_.safety("read", place(node, id, read_index) + ": served a read before it was applied");
  }
}

}  // namespace drumlin::sim
