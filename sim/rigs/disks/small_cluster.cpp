// SmallCluster: the shard's replicas, and what must hold of them.
#include "sim/rigs/disks/small_cluster.h"

#include <algorithm>

#include "placement/disks.h"
#include "replica/members/member_change.h"

namespace drumlin::raft::sim {
namespace {

// Seven bits at a time, as indexes and disks are large after a restart.
void put_number(std::string& out, uint64_t number) {
  for (; number >= 0x80; number >>= 7)
    out.push_back(static_cast<char>(number | 0x80));
  out.push_back(static_cast<char>(number));
}

template <typename... Numbers>
void put(std::string& out, Numbers... numbers) {
  (put_number(out, static_cast<uint64_t>(numbers)), ...);
}

void put_members(std::string& out, const Membership& members) {
  for (const Nodes* nodes : {&members.voters, &members.outgoing, &members.learners}) {
    unsigned bits = 0;
    for (const NodeId node : *nodes)
      bits |= 1U << node.value();
    put(out, bits);
  }
  put(out, members.disks.size());
  for (const auto& [node, disk] : members.disks)
    put(out, node.value(), disk.value());
}

// A leader's window and next index are left out: replicate() asks again until an entry arrives.
// So is the vote, because no campaign outlives its move.
void put_core(std::string& out, const Raft& core) {
  const Log& log = core.log();
  put(out, core.term().value(), core.role(), core.has_whole_last_term(), core.state_lost());
  put(out, core.damage().mark, core.damage().term.value());
  put(out, core.role() == Role::kLeader ? core.commit().value() : 0, log.start().value(),
      log.last_index().value());
  const Membership* before = nullptr;
  for (LogIndex i = log.start(); i <= log.last_index(); ++i) {
    const Membership* const members = &core.members_at(i);
    put(out, log.term_at(i).value(), members != before);
    if (std::exchange(before, members) != members) put_members(out, *members);
  }
  for (const auto& [peer, progress] : core.progress())
    put(out, progress.match.value(), progress.sound, core.is_complete(peer));
}

}  // namespace

SmallCluster::SmallCluster(const DiskCase& small)
    : case_(&small), lost_are_silent_(!small.has(DiskCase::kReturns)) {
  std::map<NodeId, placement::NodeRecord> founders;
  placement::ShardTable table;
  table.replicas.emplace_back();
  for (size_t machine = 0; machine < small.founders; ++machine) {
    founders[NodeId(machine + 1)].incarnation = incarnation_of(machine);
    table.replicas[0].emplace_back(machine + 1);
  }
  placement::Registry first = placement::Registry::of_founders(std::move(founders), table);
  first.version = 1;
  first.names_disks = true;
  const Membership members{first.shards[0].voters, {}, {}};
  histories_.push_back({LogIndex(), Term(small.last_term), {}, members, intern(std::move(first))});
  for (const NodeId id : members.voters)
    add_machine(id, histories_[0].stored);
}

Raft SmallCluster::start(NodeId id, DiskId disk, HardState state, Log log,
                         const Damage& damage) const {
  Raft::Config config;
  config.self = id;
  config.disk = disk;
  for (size_t founder = 1; founder <= case_->founders; ++founder)
    config.voters.emplace_back(founder);
  config.election_ticks_min = config.election_ticks_max = 1;
  config.max_append_bytes = config.max_inflight_messages = 1;
  config.witnesses = [shared = shared_.get()] { return shared->current->witnesses; };
  config.is_retired = [shared = shared_.get()](NodeId other, DiskId its) {
    return placement::is_retired(shared->current->registry, other, its);
  };
  const LogIndex applied = log.start();
  return {std::move(config), state, std::move(log), applied, damage};
}

// A fresh disk takes no part before it has a registry that names it, so it begins with that.
void SmallCluster::add_machine(NodeId id, const Version* copy) {
  const DiskId disk = copy->registry.nodes.at(id).disk;
  for (const auto& other : machines_) {
    require(other->node != id || other->core.disk() != disk, "two disks of node ", id,
            " have the id ", disk);
  }
  Raft fresh = start(id, disk, {}, Log(SIZE_MAX), {});
  fresh.set_state_lost(!fresh.is_voter());  // a new replica is filled by a snapshot
  machines_.push_back(std::make_shared<Machine>(Machine{id, std::move(fresh), copy}));
}

SmallCluster::Machine& SmallCluster::edit(size_t machine) {
  std::shared_ptr<Machine>& own = machines_.at(machine);
  if (own.use_count() > 1) own = std::make_shared<Machine>(*own);
  shared_->current = own->copy;
  return *own;
}

std::string SmallCluster::name(size_t machine) const {
  std::string out = node(machine).to_string();
  for (size_t earlier = 0; earlier < machine; ++earlier) {
    if (node(earlier) == node(machine)) out += "'";
  }
  return out;
}

// A machine may hear of the terms of a later history before it gets its state.
bool SmallCluster::is_within_terms() const {
  const Term highest = std::ranges::max_element(histories_, {}, &History::last_term)->last_term;
  return std::ranges::all_of(machines_, [&](const auto& each) {
    const Term last = histories_[each->history].last_term;
    return each->core.log().last_term() <= last && each->core.term() <= highest;
  });
}

void SmallCluster::complete_writes(size_t machine, Outbox& out) {
  Machine& own = edit(machine);
  while (own.core.has_output()) {
    Output output = own.core.take_output();
    if (output.role_changed && leads(machine)) check_leader(machine, !output.passed_over.empty());
    if (output.commit_changed) check_commit(machine);
    if (output.hard_state) own.core.hard_state_persisted(*output.hard_state);
    for (const Output::Append& append : output.appends)
      own.core.log_persisted(append.id);
    own.core.applied(own.core.commit());
    if (output.healed != 0) {
      own.core.mark_cleared(output.healed);
      own.torn.clear();
    }
    for (Message& message : output.messages)
      out.messages.emplace_back(machine, std::move(message));
    for (const Output::Snapshot& wanted : output.snapshots)
      out.snapshots.emplace_back(machine, wanted);
    if (!output.reads_ready.empty()) out.read = output.reads_ready.back().index;
  }
}

// What it sends is lost.
void SmallCluster::complete_writes(size_t machine) {
  Outbox out;
  complete_writes(machine, out);
  exchange(out, {machine}, 0);
}

// As replica::LifeCycle::occupy().
bool SmallCluster::is_vacant(size_t machine) const {
  const Machine& own = at(machine);
  return own.core.state_lost() && !own.copy->registry.shards[0].holders.contains(own.node);
}

std::optional<size_t> SmallCluster::receiver(size_t sender, NodeId to,
                                             const Machines& among) const {
  for (const size_t each : among) {
    if (node(each) == to && !is_vacant(each) && connects(sender, each)) return each;
  }
  return std::nullopt;
}

// As replica::Snapshots. Returns whether it was installed.
bool SmallCluster::send_snapshot(size_t leader, const Output::Snapshot& wanted,
                                 std::optional<size_t> to, Outbox& out) {
  const LogIndex index = core(leader).commit();
  const bool arrives = to && leads(leader) && index != LogIndex() &&
                       core(*to).disk() == wanted.disk && core(*to).term() <= wanted.term &&
                       !leads(*to) && core(*to).log().start() <= index;
  const bool installs = arrives && core(*to).commit() < index;
  if (installs) {
    Machine& own = edit(*to);
    own.history = at(leader).history;
    own.core.set_state_lost(false);
    own.core.install_snapshot(index, core(leader).log().term_at(index),
                              core(leader).members_at(index));
    complete_writes(*to, out);
  }
  edit(leader).core.snapshot_sent(wanted, arrives ? index : LogIndex());
  complete_writes(leader, out);
  return installs;
}

// Delivers appends and snapshots only until they have changed a log `entries` times.
void SmallCluster::exchange(Outbox& out, const Machines& among, size_t entries) {
  for (size_t next = 0; next < out.messages.size() || !out.snapshots.empty();) {
    if (!out.snapshots.empty()) {
      const auto [leader, wanted] = out.snapshots.back();
      out.snapshots.pop_back();
      const auto to = entries == 0 ? std::nullopt : receiver(leader, wanted.peer, among);
      if (send_snapshot(leader, wanted, to, out)) --entries;
      continue;
    }
    auto [from, message] = std::move(out.messages[next++]);
    const bool is_append = message.type == MessageType::kAppend;
    const std::optional<size_t> to = receiver(from, message.to, among);
    if (!to || (is_append && entries == 0)) continue;
    const placement::Registry& known = at(*to).copy->registry;
    if (at(from).copy->registry.version <= known.version &&
        placement::is_retired(known, node(from), core(from).disk())) {
      throw Violation(name(*to) + " listens to " + name(from) + ", which it knows to be retired");
    }
    const LogEnd before = core(*to).log_end();
    edit(*to).core.step(std::move(message));
    if (is_append && core(*to).log_end() != before) {
      --entries;
      require(at(*to).history == at(from).history, name(*to), " mixes two histories");
      if (!is_lost(*to)) check_serves(*to, " takes an entry");
    }
    complete_writes(*to, out);
  }
  // Campaigns and transfers that did not succeed time out.
  for (const size_t each : among) {
    const Raft& own = core(each);
    if (own.role() == Role::kFollower || (leads(each) && own.transferee() == NodeId())) continue;
    edit(each).core.step_down();
    complete_writes(each, out);
  }
}

bool SmallCluster::elect(size_t machine, const Machines& reached) {
  constexpr int kTimeoutsOfALearner = 10;
  Machines among = reached;
  among.push_back(machine);
  for (const size_t each : among) {
    if (core(each).leader() != NodeId()) edit(each).core.step_down();  // the lease has run out
  }
  for (int i = 0; i < kTimeoutsOfALearner && core(machine).role() == Role::kFollower; ++i)
    edit(machine).core.tick();
  Outbox out;
  complete_writes(machine, out);
  exchange(out, among, 0);
  return leads(machine);
}

// The heartbeat is made here, because a tick would also check the quorum.
void SmallCluster::replicate(size_t leader, size_t follower) {
  const Raft& own = core(leader);
  const auto progress = own.progress().find(node(follower));
  if (progress == own.progress().end()) return;
  Message heartbeat;
  heartbeat.from = node(leader);
  heartbeat.from_disk = own.disk();
  heartbeat.to = node(follower);
  heartbeat.to_disk = own.members().disk_of(node(follower));
  heartbeat.term = own.term();
  heartbeat.commit = std::min(own.commit(), progress->second.match);
  Outbox out;
  out.messages.emplace_back(leader, std::move(heartbeat));
  exchange(out, {leader, follower}, 1);
}

void SmallCluster::propose(size_t leader) {
  edit(leader).core.propose(Blob()).status().ignore();
  complete_writes(leader);
}

void SmallCluster::change_members(size_t leader) {
  const placement::Registry& registry = at(leader).copy->registry;
  const placement::Replicas& target = registry.shards[0].target;
  Raft& own = edit(leader).core;
  replica::MoveFacts facts{own.members(),
                           {target.voters, {}, target.learners},
                           case_->target.voters.size(),
                           /*has_all_bodies=*/true};
  for (const NodeId id : target.all()) {
    if (placement::awaits_disk(registry, id)) continue;
    facts.serve_level.insert(id);
    if (own.is_complete(id)) facts.ready.insert(id);
  }
  for (const NodeId id : facts.members.all()) {
    if (placement::is_retired(registry, id, facts.members.disk_of(id))) facts.retired.insert(id);
  }
  using Step = replica::MemberChange::Step;
  const auto [step, learner, voters] = replica::next_member_change(facts);
  if (step == Step::kAddLearner) own.add_learner(learner, registry.nodes.at(learner).disk).ignore();
  if (step == Step::kRemoveLearner) own.remove_learner(learner).ignore();
  if (step == Step::kChangeVoters) own.change_voters(voters).ignore();
  complete_writes(leader);
}

void SmallCluster::reopen(size_t machine, LogIndex last_kept, const Damage& damage) {
  Machine& own = edit(machine);
  Log log = own.core.log();
  if (last_kept < log.last_index()) log.truncate_from(last_kept + 1);
  const bool state_lost = own.core.state_lost();
  own.core =
      start(own.node, own.core.disk(), {own.core.term(), own.core.vote()}, std::move(log), damage);
  own.core.set_state_lost(state_lost);
  complete_writes(machine);
}

void SmallCluster::crash(size_t machine) {
  reopen(machine, core(machine).last_index(), Damage(core(machine).damage()));
}

void SmallCluster::tear(size_t machine, LogIndex last_kept) {
  Machine& own = edit(machine);
  for (LogIndex i = last_kept + 1; i <= own.core.last_index(); ++i)
    own.torn.emplace_back(own.core.log().term_at(i), i);
  reopen(machine, last_kept, {1, LossKind::kPossible, {}, {}});
}

// On a copy, so that it changes nothing.
std::optional<LogIndex> SmallCluster::read(size_t leader, Machines reached) const {
  SmallCluster copy = *this;
  copy.edit(leader).core.read_index(1).ignore();
  Outbox out;
  copy.complete_writes(leader, out);
  reached.push_back(leader);
  copy.exchange(out, reached, 0);
  return out.read;
}

void SmallCluster::check_reads(size_t leader) const {
  const Raft& own = core(leader);
  const History& history = histories_[at(leader).history];
  const bool alone = own.members().has_quorum([&](NodeId id) { return id == node(leader); });
  for (size_t other = 0; other < size(); ++other) {
    if (!connects(leader, other)) continue;
    const bool is_named = own.members().disk_of(node(other)) == core(other).disk();
    const Term term = is_named ? core(other).term() : own.term();  // the worst that it can claim
    for (const std::optional<LogIndex>& index :
         {read(leader, {other}), own.read_index_with(node(other), term, core(other).disk())}) {
      if (!index) continue;
      require(alone || is_named, name(leader), " confirms a read with ", name(other));
      check_serves(leader, " confirms a read");
      require(*index >= history.start + history.committed.size(), name(leader),
              " confirms a stale read with ", name(other));
    }
  }
}

void SmallCluster::check_serves(size_t machine, const char* what) const {
  const Restart end = histories_[at(machine).history].end;
  if (end == Restart::kNone || (end == Restart::kLossy && is_lost(machine))) return;
  throw Violation(name(machine) + what + " in a history that a restart has ended");
}

void SmallCluster::check_commit(size_t machine) {
  const Raft& own = core(machine);
  History& history = histories_[at(machine).history];
  for (LogIndex i = std::max(history.start + 1, own.log().start()); i <= own.commit(); ++i) {
    const Term term = own.log().term_at(i);
    const size_t position = i.value() - history.start.value() - 1;
    if (position < history.committed.size()) {
      if (history.committed[position].term == term) continue;
      throw Violation(name(machine) + " commits another entry " + i.to_string());
    }
    check_serves(machine, " commits");
    history.committed.push_back({term, own.term()});
    history.members = own.members_at(i);
    for (const auto& other : machines_) {
      const Log& log = other->core.log();
      require(other->history != at(machine).history || log.last_term() <= own.term() ||
                  log.matches(i, term),
              "entry ", i, " is committed, although a later leader lacks it");
    }
  }
}

// Whether it has all that the leaders up to that term have committed in its history.
bool SmallCluster::has_committed(size_t machine, Term up_to) const {
  const Log& log = core(machine).log();
  const History& history = histories_[at(machine).history];
  LogIndex index = history.start;
  return std::ranges::all_of(history.committed, [&](const Committed& entry) {
    ++index;
    return entry.by_leader_of > up_to || index < log.start() || log.matches(index, entry.term);
  });
}

void SmallCluster::check_leader(size_t machine, bool full_election) const {
  const Term term = core(machine).term();
  for (size_t other = 0; other < size(); ++other) {
    require(other == machine || at(other).history != at(machine).history ||
                core(other).log().last_term() != term,
            "term ", term, " has two leaders");
  }
  check_serves(machine, " is elected");
  if (has_committed(machine, term)) return;
  require(full_election && may_lack_entries(machine), name(machine),
          " leads without a committed entry");
  throw PermittedLoss();
}

bool SmallCluster::may_lack_entries(size_t leader) const {
  const History& history = histories_[at(leader).history];
  const LogIndex last = core(leader).last_index() - 1;  // without its first entry as leader
  const LogEnd end(core(leader).log().term_at(last), last);
  const auto is_committed = [&](const LogEnd& entry) {
    const size_t position = entry.second.value() - history.start.value() - 1;
    return position < history.committed.size() && history.committed[position].term == entry.first;
  };
  bool is_torn = false;
  for (size_t other = 0; other < size(); ++other) {
    const bool votes = history.members.voters.contains(node(other)) &&
                       history.members.disk_of(node(other)) == core(other).disk();
    if (votes && other != leader && !is_lost(other) && core(other).log_end() > end) return false;
    is_torn = is_torn || std::ranges::any_of(at(other).torn, is_committed);
  }
  return is_torn;
}

std::string SmallCluster::fingerprint() const {
  std::string out;
  put(out, histories_.size(), is_catalogue() ? 0 : histories_[0].stored->number);
  for (const History& history : histories_) {
    const auto is_in_it = [&](const auto& each) {
      return &histories_[each->history] == &history && !(each->lost && lost_are_silent_);
    };
    const bool matters = &history == &histories_.back() || std::ranges::any_of(machines_, is_in_it);
    put(out, matters);
    if (!matters) continue;
    put(out, history.start.value(), history.last_term.value(), history.end, history.stored->number,
        history.committed.size());
    put_members(out, history.members);
    for (const Committed& entry : history.committed)
      put(out, entry.term.value(), entry.by_leader_of.value());
  }
  for (const auto& each : machines_) {
    put(out, each->node.value(), each->core.disk().value(), each->lost, each->torn.size());
    for (const auto& [term, index] : each->torn)
      put(out, term.value(), index.value());
    if (each->lost && lost_are_silent_) continue;
    put(out, each->copy->number, each->history);
    put_core(out, each->core);
  }
  return out;
}

}  // namespace drumlin::raft::sim
