#include "sim/rigs/raft/invariants.h"

#include <algorithm>

namespace drumlin::raft::sim {
namespace {

bool is_pre_vote(const Message& m) {
  return m.type == MessageType::kPreVote || m.type == MessageType::kPreVoteReply;
}

}  // namespace

Invariants::Invariants(Cluster& cluster) : cluster_(cluster) {
  cluster.watch(*this);
}

void Invariants::ticked(NodeId id) {
  members_.ticked(id);
  if (cluster_.node(id).raft->transferee() == NodeId()) return;
  require(++seen_[id].transfer_ticks <= cluster_.options().knobs.election_ticks_min, id,
          " does not give its transfer up");
}

void Invariants::proposed(NodeId id, const Blob& /*data*/, const Result<Proposed>& result) {
  require(!result.ok() || cluster_.node(id).raft->transferee() == NodeId(), id,
          " takes a proposal during a transfer");
}

void Invariants::stepped(NodeId id, const Message& m) {
  ++step_;
  members_.stepped(id, m);
  if (m.type != MessageType::kHeartbeatReply && m.type != MessageType::kAppendReply) return;
  const Raft& raft = *cluster_.node(id).raft;
  if (raft.term() != m.term) return;
  if (raft.role() == Role::kLeader) {
    seen_[id].incomplete.erase(m.from);
    if (m.mark != 0 || m.needs_snapshot) seen_[id].incomplete.insert(m.from);
  }
  // The same answer can confirm a read and let the leader resign.
  if (m.type != MessageType::kHeartbeatReply) return;
  const auto sent = round_sent_.find({m.from, m.term, m.round});
  require(sent != round_sent_.end(), m.from, " answers a heartbeat that was never sent");
  uint64_t& latest = answered_[{m.from, m.term}];
  latest = std::max(latest, sent->second);
}

void Invariants::read_asked(NodeId id, uint64_t read, const Status& status) {
  ++step_;
  const Raft& raft = *cluster_.node(id).raft;
  require(status.ok() == (raft.role() == Role::kLeader && !raft.state_lost()), id,
          ": only a leader with a state takes reads");
  if (!status.ok()) return;
  const bool fresh =
      seen_[id].reads.emplace(read, Read{LogIndex(committed_.size()), step_, raft.term()}).second;
  DRUMLIN_CHECK(fresh);
  // Any other node may have sent the read, stating its term.
  for (const NodeId asker : cluster_.ids()) {
    if (asker == id || !cluster_.is_up(asker)) continue;
    const auto index = raft.read_index_with(asker, cluster_.node(asker).raft->term());
    require(!index || index->value() >= committed_.size(), id, ": a read of ", asker,
            " needs no round, and misses the committed entry ", committed_.size());
  }
}

void Invariants::crashed(NodeId id) {
  ++step_;
  seen_[id].reads.clear();
}

void Invariants::restarted(NodeId id) {
  ++step_;
  Seen& seen = seen_[id];
  const Raft& raft = *cluster_.node(id).raft;
  require(raft.term() >= seen.promised, id, " forgot term ", seen.promised);
  const auto vote = votes_.find({id, raft.term()});
  require(vote == votes_.end() || raft.vote() == vote->second, id, " forgot its vote in term ",
          raft.term());
  seen.term = raft.term();
  seen.commit = raft.commit();
  seen.known = LogIndex();
}

void Invariants::output(NodeId id, const Output& output) {
  if (!output.passed_over.empty()) full_elections_.insert(cluster_.node(id).raft->term());
  // First, because a leader that may lack entries would fail the other checks.
  if (output.role_changed && cluster_.node(id).raft->role() == Role::kLeader) check_leader(id);
  for (const Output::Append& append : output.appends) {
    if (append.entries.empty()) continue;
    LogIndex& known = seen_[id].known;
    known = std::min(known, LogIndex(append.entries.front().index.value() - 1));
  }
  check_log(id);
  check_commit(id);  // what is said may rest on it
  for (const Output::Append& append : output.appends) {
    require(!append.entries.empty(), id, ": an empty append");
    for (const Entry& entry : append.entries) {
      if (entry.index.value() > committed_.size()) break;
      // A leader of the past may not know, and the node was not needed for that commit.
      if (cluster_.node(id).raft->term() < committed_in_[entry.index.value() - 1]) break;
      const Term term = committed_[entry.index.value() - 1].term;
      require(entry.term == term || !holds(cluster_.node(id).disk.log, entry.index, term), id,
              " overwrites the committed entry ", entry.index);
    }
  }
  for (const Output::ReadReady& read : output.reads_ready)
    confirm(id, read.id, read.index);
  // Commits and reads of this output were decided before its changes of membership.
  members_.output(id, output, seen_[id].incomplete);
  for (const Message& m : output.messages)
    promise(id, m);
  for (const uint64_t read : output.reads_failed) {
    require(seen_[id].reads.erase(read) == 1, id, ": read ", read, " fails, but was not asked");
  }
}

void Invariants::promise(NodeId id, const Message& m) {
  const HardState& state = cluster_.node(id).disk.state;
  const Damage& damage = cluster_.node(id).disk.damage;
  require(m.from == id && m.to != id, "a message with wrong sender: ", Line{m});
  if (is_pre_vote(m)) return;
  require(state.term >= m.term, "said before the term is durable: ", Line{m});
  Term& promised = seen_[id].promised;
  promised = std::max(promised, m.term);
  switch (m.type) {
    case MessageType::kVote:
      require(state == HardState{m.term, id}, "said before the vote is durable: ", Line{m});
      check_vote(id, m.term, id);
      candidate_logs_[{id, m.term}] =
          m.has_whole_term ? end_of_term(m.log_term) : LogEnd(m.log_term, m.index);
      break;
    case MessageType::kVoteReply:
      if (m.reject) break;
      require(state == HardState{m.term, m.to}, "said before the vote is durable: ", Line{m});
      check_vote(id, m.term, m.to);
      require((m.mark != 0 || candidate_logs_[{m.to, m.term}] >= damage.bound()), id,
              " votes for a log that lacks entries that it has lost: ", Line{m});
      break;
    case MessageType::kAppend:
      check_entries(m);
      break;
    case MessageType::kAppendReply:
      if (!m.reject) check_acknowledgement(id, m);
      break;
    case MessageType::kHeartbeat: {
      round_sent_.emplace(std::tuple(m.to, m.term, m.round), step_);
      require(m.commit.value() <= committed_.size(), "an unknown commit: ", Line{m});
      const Term term = m.commit == LogIndex() ? Term() : committed_[m.commit.value() - 1].term;
      if (cluster_.node(m.to).disk.damage.mark != 0) break;  // it had it once
      require(holds(cluster_.node(m.to).disk.log, m.commit, term),
              "the receiver does not have what it is told to commit: ", Line{m});
      break;
    }
    case MessageType::kTimeoutNow:
      check_timeout_now(id, m);
      break;
    default:
      break;
  }
}

void Invariants::check_timeout_now(NodeId id, const Message& m) {
  const Raft& raft = *cluster_.node(id).raft;
  require(raft.transferee() == m.to, "without a transfer: ", Line{m});
  require(!seen_[id].incomplete.contains(m.to), "to an incomplete replica: ", Line{m});
  // check_progress() compares the match with that disk.
  require(raft.progress().at(m.to).match == raft.last_index(),
          "to a replica that lacks entries: ", Line{m});
}

void Invariants::check_vote(NodeId id, Term term, NodeId candidate) {
  const auto [it, fresh] = votes_.emplace(std::pair(id, term), candidate);
  require(fresh || it->second == candidate, id, " votes in term ", term, " for ", it->second,
          " and for ", candidate);
}

// The leader may have moved on; while it has not, what is acknowledged must be what it has.
void Invariants::check_acknowledgement(NodeId id, const Message& m) {
  const std::vector<Entry>& disk = cluster_.node(id).disk.log;
  require(m.index.value() <= disk.size(), "acknowledged before it is durable: ", Line{m});
  if (!cluster_.is_up(m.to)) return;
  const Raft& leader = *cluster_.node(m.to).raft;
  if (leader.role() != Role::kLeader || leader.term() != m.term) return;
  if (m.index < leader.log().start()) return;
  require(m.index <= leader.last_index() && holds(disk, m.index, leader.log().term_at(m.index)),
          "acknowledged, but not equal to the leader's log: ", Line{m});
}

void Invariants::check_entries(const Message& m) {
  LogIndex index = m.index;
  Term before = m.log_term;
  for (const Entry& entry : m.entries) {
    require(entry.index == index + 1 && entry.term >= before && entry.term <= m.term,
            "entries out of order: ", Line{m});
    know(entry.index, entry.term, before, &entry);
    index = entry.index;
    before = entry.term;
  }
}

void Invariants::know(LogIndex index, Term term, Term before, const Entry* entry) {
  Known& known = entries_.emplace(std::pair(index, term), Known{before, {}}).first->second;
  require(known.before == before, "two logs with ", index, "@", term, " differ before it");
  if (entry == nullptr) return;
  if (!known.entry) known.entry = *entry;
  require(*known.entry == *entry, "two entries ", index, "@", term);
}

void Invariants::settled(NodeId id) {
  const Raft& raft = *cluster_.node(id).raft;
  Seen& seen = seen_[id];
  require(raft.term() >= seen.term, id, ": the term falls");
  require(raft.commit() >= seen.commit, id, ": the commit index falls");
  require(raft.commit() <= raft.last_index(), id, ": commit beyond the log");
  require(raft.term() >= raft.log().last_term(), id, ": a log of a term to come");
  seen.term = raft.term();
  if (raft.transferee() == NodeId()) seen.transfer_ticks = 0;
  check_log(id);
  check_disk(id);
  check_commit(id);
  members_.settled(id);
  require(
      !cluster_.node(id).stalled || members_.is_quorum(id, {id}) || raft.role() == Role::kFollower,
      id, " does not follow, although its disk hangs");
  if (raft.role() == Role::kLeader) {
    check_leader(id);
    check_progress(id);
  } else {
    require(seen.reads.empty(), id, " does not lead and has reads outstanding");
    require(raft.transferee() == NodeId(), id, " does not lead and hands over");
    require(raft.progress().empty(), id, " does not lead and has followers");
  }
}

void Invariants::check_log(NodeId id) {
  const Raft& raft = *cluster_.node(id).raft;
  const LogIndex start = raft.log().start();
  require(start.value() <= committed_.size(), id, " has cut off what is not committed");
  require(start == LogIndex() || committed_[start.value() - 1].term == raft.log().term_at(start),
          id, ": the log begins after an entry that is not the committed one");
  LogIndex& known = seen_[id].known;
  known = std::max(std::min(known, raft.last_index()), start);
  Term before = raft.log().term_at(known);
  for (LogIndex i = known + 1; i <= raft.last_index(); ++i) {
    const Term term = raft.log().term_at(i);
    require(term >= before, id, ": terms fall at ", i);
    const std::optional<Entry> entry = raft.log().cached(i);
    know(i, term, before, entry ? &*entry : nullptr);
    before = term;
  }
  known = raft.last_index();
}

// What counts as durable must be on the disk, whatever older writes have completed since.
void Invariants::check_disk(NodeId id) {
  const Raft& raft = *cluster_.node(id).raft;
  const std::vector<Entry>& disk = cluster_.node(id).disk.log;
  for (LogIndex i = raft.log().start() + 1; i <= raft.durable(); ++i) {
    const Term term = raft.log().term_at(i);
    require(holds(disk, i, term), id, " believes ", i, "@", term, " to be on its disk");
  }
}

// A disk that has lost entries counts as if it had them: the replica has acknowledged them, and votes as if it
// had them until it has all back.
Nodes Invariants::disks_with(LogIndex index, Term term) const {
  Nodes out;
  for (const NodeId id : cluster_.ids()) {
    const Disk& disk = cluster_.node(id).disk;
    if (disk.damage.mark != 0 || holds(disk.log, index, term)) out.insert(id);
  }
  return out;
}

void Invariants::check_commit(NodeId id) {
  const Raft& raft = *cluster_.node(id).raft;
  Seen& seen = seen_[id];
  const bool beyond = raft.commit().value() > committed_.size();
  // A leader may resign in the step in which it commits its demotion.
  const auto leader = leaders_.find(raft.term());
  const bool resigns =
      leader != leaders_.end() && leader->second == id && !raft.members().votes(id);
  const bool leads = raft.role() == Role::kLeader || resigns;
  require(!beyond || (leads && raft.log().term_at(raft.commit()) == raft.term()), id, " commits ",
          raft.commit(), " first, but not by an entry of a term that it leads");
  // What a snapshot has brought is compared by its last entry: see check_log().
  for (LogIndex i = std::max(seen.commit, raft.log().start()) + 1; i <= raft.commit(); ++i) {
    const Term term = raft.log().term_at(i);
    if (i.value() > committed_.size()) {
      check_new_commit(id, i, term);
    } else {
      require(committed_[i.value() - 1].term == term, id, " commits ", i, "@", term,
              ", but committed is @", committed_[i.value() - 1].term);
    }
  }
  seen.commit = raft.commit();
}

void Invariants::check_new_commit(NodeId id, LogIndex index, Term term) {
  const Nodes disks = disks_with(index, term);
  require(members_.is_quorum(id, disks), id, " commits ", index, "@", term, ", which is on ",
          disks.size(), " disks");
  const Known& known = entries_.at({index, term});
  committed_.push_back(known.entry.value_or(Entry{term, index, EntryKind::kNoop, Blob()}));
  committed_in_.push_back(cluster_.node(id).raft->term());
}

void Invariants::check_leader(NodeId id) {
  const Raft& raft = *cluster_.node(id).raft;
  const auto [it, fresh] = leaders_.emplace(raft.term(), id);
  // An operator may have given up the only disk that knew of the term's first leader.
  const auto has_entry_of_term = [&](NodeId other) {
    return other != id && end_of(cluster_.node(other).disk.log).first >= raft.term();
  };
  if (it->second != id && cluster_.has_accepted_loss() &&
      std::ranges::none_of(cluster_.ids(), has_entry_of_term))
    throw PermittedLoss();
  require(it->second == id, "term ", raft.term(), " has two leaders: ", it->second, " and ", id);
  if (fresh) members_.elected(id, full_elections_.contains(raft.term()));
  const HardState& state = cluster_.node(id).disk.state;
  require(state == HardState{raft.term(), id}, id, " leads without a durable vote for itself");
  for (LogIndex i(1); i.value() <= committed_.size(); ++i) {
    if (committed_in_[i.value() - 1] > raft.term()) break;  // of the past, without knowing
    const Term term = committed_[i.value() - 1].term;
    if (i < raft.log().start()) continue;
    if (!raft.log().matches(i, term) && may_lack_entries(id)) throw PermittedLoss();
    require(raft.log().matches(i, term), id, " leads term ", raft.term(), " without ", i, "@",
            term);
  }
}

bool Invariants::may_lack_entries(NodeId leader) const {
  if (cluster_.has_accepted_loss()) return true;
  const Term term = cluster_.node(leader).raft->term();
  const auto is_committed = [this](const Entry& entry) {
    return holds(committed_, entry.index, entry.term);
  };
  const auto has_lost_one = [&](NodeId id) {
    return std::ranges::any_of(cluster_.node(id).disk.passable, is_committed);
  };
  const auto has_granted = [&](NodeId id) {
    const auto vote = votes_.find({id, term});
    return id == leader || (vote != votes_.end() && vote->second == leader);
  };
  return full_elections_.contains(term) && std::ranges::any_of(cluster_.ids(), has_lost_one) &&
         std::ranges::all_of(members_.committed().voters, has_granted);
}

void Invariants::check_progress(NodeId id) {
  const Raft& raft = *cluster_.node(id).raft;
  const bool newest = raft.term() == cluster_.newest_term();
  for (const auto& [peer, progress] : raft.progress()) {
    require(progress.match < progress.next || progress.state == Progress::State::kSnapshot, id,
            ": match >= next for ", peer);
    require(progress.next <= raft.last_index() + 1, id, ": next beyond the log for ", peer);
    // A leader of the past may have seen its uncommitted entries replaced there. Nor does it know at once that
    // a disk has lost some.
    const uint64_t mark = cluster_.node(peer).disk.damage.mark;
    const bool unaware = mark != 0 && progress.mark != mark;
    require(
        !newest || unaware || progress.match < raft.log().start() ||
            holds(cluster_.node(peer).disk.log, progress.match, raft.log().term_at(progress.match)),
        id, " believes ", peer, " to have ", progress.match);
    const auto& snapshots = cluster_.node(id).snapshots;
    const bool sending = std::any_of(snapshots.begin(), snapshots.end(),
                                     [to = peer](const auto& each) { return each.peer == to; });
    require(sending || progress.state != Progress::State::kSnapshot, id,
            " waits for a snapshot that is not being sent to ", peer);
    size_t bytes = 0;
    for (const Progress::InFlight& sent : progress.in_flight)
      bytes += sent.bytes;
    require(bytes == progress.in_flight_bytes, id, ": the window's account for ", peer);
    require(progress.in_flight.size() <= cluster_.options().knobs.max_inflight_messages, id,
            ": too much in flight to ", peer);
  }
}

void Invariants::confirm(NodeId id, uint64_t read, LogIndex index) {
  Seen& seen = seen_[id];
  const auto it = seen.reads.find(read);
  require(it != seen.reads.end(), id, ": read ", read, " is ready, but was not asked");
  require(index >= it->second.at_least, id, ": read ", read, " at ", index, ", when ",
          it->second.at_least, " was committed before it began");
  require(index.value() <= committed_.size(), id, ": read ", read, " of what is not committed");
  Nodes confirmed = {id};
  for (const NodeId peer : cluster_.ids()) {
    const auto when = answered_.find({peer, it->second.term});
    if (when != answered_.end() && when->second >= it->second.step) confirmed.insert(peer);
  }
  require(members_.is_quorum(id, confirmed), id, ": read ", read,
          " is ready, confirmed since it began by ", confirmed.size());
  seen.reads.erase(it);
  ++reads_served_;
}

}  // namespace drumlin::raft::sim
