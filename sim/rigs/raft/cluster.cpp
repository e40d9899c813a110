#include "sim/rigs/raft/cluster.h"

#include <algorithm>
#include <utility>

namespace drumlin::raft::sim {
namespace {

std::string show(const HardState& state) {
  return "term " + state.term.to_string() + " vote " + state.vote.to_string();
}

std::string show(const Output::Append& append) {
  return sim::show(append.entries) + " (#" + std::to_string(append.id) + ")";
}

// What a snapshot of that entry, or a mark in the log, says about the members.
std::optional<Membership> members_in(const std::vector<Entry>& log, LogIndex index) {
  for (size_t i = index.value(); i > 0; --i) {
    const Entry& entry = log[i - 1];
    if (entry.kind == EntryKind::kMembership) return Membership::decode(entry.data.view()).value();
  }
  return std::nullopt;
}

}  // namespace

void write_to(std::vector<Entry>& log, const std::vector<Entry>& entries) {
  for (const Entry& entry : entries) {
    DRUMLIN_CHECK(entry.index.value() >= 1 && entry.index.value() <= log.size() + 1);
    log.resize(entry.index.value() - 1);
    log.push_back(entry);
  }
}

bool holds(const std::vector<Entry>& log, LogIndex index, Term term) {
  if (index == LogIndex()) return true;
  return index.value() <= log.size() && log[index.value() - 1].term == term;
}

LogEnd end_of(const std::vector<Entry>& log) {
  return log.empty() ? LogEnd() : LogEnd(log.back().term, log.back().index);
}

Entry noop(uint64_t index, uint64_t term) {
  return Entry{Term(term), LogIndex(index), EntryKind::kNoop, Blob()};
}

std::string show(const std::vector<Entry>& entries) {
  std::string out;
  for (const Entry& entry : entries) {
    if (!out.empty()) out += ' ';
    out += entry.index.to_string() + "@" + entry.term.to_string();
    if (entry.kind == EntryKind::kMembership)
      out += " [" + to_string(Membership::decode(entry.data.view()).value()) + "]";
  }
  return out.empty() ? "nothing" : out;
}

std::vector<Entry> Disk::written() const {
  std::vector<Entry> out = log;
  for (const Output::Append& append : appends_under_way)
    write_to(out, append.entries);
  return out;
}

Cluster::Cluster(Options options) : options_(std::move(options)) {
  fewest_voters_ = options_.founders == 0 ? options_.nodes : options_.founders;
  for (uint64_t i = 1; i <= options_.nodes; ++i) {
    ids_.push_back(NodeId(i));
    if (i <= fewest_voters_) founders_.voters.emplace(i);
  }
  for (const NodeId id : ids_) {
    nodes_[id].disk.witnesses = founders_.voters;
    restart(id);
  }
  events_.clear();
}

void Cluster::watch(Watcher& watcher) {
  watchers_.push_back(&watcher);
  for (const NodeId id : ids_) {
    watcher.restarted(id);
    watcher.settled(id);
  }
}

void Cluster::lose(NodeId id, size_t keep, LossKind kind, bool known) {
  Node& node = nodes_.at(id);
  Disk& disk = node.disk;
  DRUMLIN_CHECK(!node.raft);
  DRUMLIN_CHECK_LE(keep, disk.log.size());
  DRUMLIN_CHECK_GE(keep, disk.applied.value());  // else nothing is lost
  const Damage before = disk.damage;
  disk.damage = Damage{node.starts + 1, kind == LossKind::kPossible ? before.kind : kind, {}, {}};
  if (known && (before.mark == 0 || before.index != LogIndex()))
    std::tie(disk.damage.term, disk.damage.index) = std::max(before.bound(), end_of(disk.log));
  for (size_t i = keep; i < disk.log.size(); ++i)
    (kind == LossKind::kCertain ? disk.in_holes : disk.passable).push_back(disk.log[i]);
  disk.log.resize(keep);
  begin_after(disk, disk.start);
  cause([&] {
    return id.to_string() + " has lost all after " + std::to_string(keep) + ": mark " +
           std::to_string(disk.damage.mark);
  });
}

void Cluster::rot(NodeId id, size_t last, LossKind kind, bool known) {
  const Disk& disk = nodes_.at(id).disk;
  const size_t kept =
      std::max<size_t>(disk.applied.value(), disk.log.size() - std::min(last, disk.log.size()));
  const bool loses = kept < disk.log.size() || kind == LossKind::kPossible;
  if (loses && !is_up(id) && !needs_other_logs()) lose(id, kept, kind, known);
}

bool Cluster::needs_other_logs() const {
  return std::ranges::any_of(nodes_, [](const auto& each) {
    return each.second.disk.state_lost && each.second.disk.start != LogIndex();
  });
}

// The new disk gets the registry from the others. The enumeration also takes its term from them.
void Cluster::wipe(NodeId id) {
  if (is_up(id) || needs_other_logs()) return;
  Disk& disk = nodes_.at(id).disk;
  disk.applied = disk.start = LogIndex();
  disk.state_lost = false;
  for (const auto& [other, node] : nodes_)
    disk.witnesses.merge(Nodes(node.disk.witnesses));
  disk.passable.insert(disk.passable.end(), disk.in_holes.begin(), disk.in_holes.end());
  lose(id, 0, LossKind::kAccepted, /*known=*/false);
}

void Cluster::accept_loss(NodeId id) {
  LogEnd newest;
  for (const auto& [other, node] : nodes_) {
    if (node.raft) newest = std::max(newest, end_of(node.disk.log));
  }
  request(id, "accepts its loss", [&](Raft& r) {
    has_accepted_loss_ = true;
    r.accept_loss(newest);
    nodes_.at(id).disk.damage = r.damage();
    return Status();
  });
}

void Cluster::forget_state(NodeId id) {
  Node& node = nodes_.at(id);
  const bool fatal = std::any_of(nodes_.begin(), nodes_.end(), [&](const auto& entry) {
    const Disk& other = entry.second.disk;
    return other.state_lost || (other.damage.mark != 0 && node.disk.start != LogIndex());
  });
  if (!node.raft || fatal || fewest_voters_ < 2) return;
  cause([&] { return id.to_string() + " has lost its state"; });
  node.disk.state_lost = true;
  node.raft->set_state_lost(true);
  settle(id);
}

void Cluster::compact(NodeId id, LogIndex index) {
  Node& node = nodes_.at(id);
  Disk& disk = node.disk;
  index = std::min(index, disk.applied);
  if (!node.raft || disk.state_lost || index <= disk.start) return;
  cause([&] { return id.to_string() + " cuts its log after " + index.to_string(); });
  node.raft->compact(index);
  begin_after(disk, index);
  settle(id);
}

// The records of the write-ahead log are written again without those that are not needed.
void Cluster::begin_after(Disk& disk, LogIndex index) {
  disk.start = index;
  disk.records.assign(disk.log.begin() + static_cast<std::ptrdiff_t>(index.value()),
                      disk.log.end());
}

bool Cluster::send_snapshot(NodeId id, bool fails) {
  Node& from = nodes_.at(id);
  if (!from.raft || from.snapshots.empty()) return false;
  const Output::Snapshot wanted = from.snapshots.front();
  from.snapshots.pop_front();
  Node& to = nodes_.at(wanted.peer);
  // Both sides refuse what belongs to an earlier leadership.
  const bool wanted_still = leads(id) && from.raft->term() == wanted.term && to.raft &&
                            to.raft->term() <= wanted.term && !leads(wanted.peer);
  const bool arrives = wanted_still && !fails && !to.stalled && !is_cut(id, wanted.peer) &&
                       !from.disk.state_lost && from.disk.applied >= to.disk.start;
  LogIndex index;
  if (arrives && from.disk.applied != LogIndex()) {
    index = from.disk.applied;
    install(wanted.peer, from.disk, index);
  }
  cause([&] {
    return "the snapshot of " + id.to_string() + " for " + wanted.peer.to_string() +
           (index == LogIndex() ? " does not arrive" : " ends at " + index.to_string());
  });
  from.raft->snapshot_sent(wanted, index);
  settle(id);
  return true;
}

// Its writes end before the log begins after the snapshot, as the write-ahead log keeps their order.
void Cluster::install(NodeId id, const Disk& from, LogIndex index) {
  while (persist_log(id)) {
  }
  Node& node = nodes_.at(id);
  Disk& disk = node.disk;
  const Term term = from.log[index.value() - 1].term;
  cause([&] { return id.to_string() + " installs the state after " + index.to_string(); });
  disk.state_lost = false;
  node.raft->set_state_lost(false);
  if (node.raft->install_snapshot(index, term, members_in(from.log, index))) {
    if (!holds(disk.log, index, term)) {
      disk.log.assign(from.log.begin(),
                      from.log.begin() + static_cast<std::ptrdiff_t>(index.value()));
    }
    begin_after(disk, index);
  }
  disk.applied = std::max(disk.applied, index);
  settle(id);
}

void Cluster::stall(NodeId id, bool stalled) {
  Node& node = nodes_.at(id);
  node.stalled = stalled;
  if (!node.raft) return;
  cause([&] { return "writes of " + id.to_string() + (stalled ? " hang" : " go on"); });
  node.raft->set_disk_stalled(stalled);
  settle(id);
}

void Cluster::restart(NodeId id) {
  Node& node = nodes_.at(id);
  if (node.raft) return;
  Raft::Config config = options_.knobs;
  config.self = id;
  config.voters.assign(founders_.voters.begin(), founders_.voters.end());
  config.rng = Rng(id.value() * 1000 + node.starts++);
  config.witnesses = [&disk = node.disk] { return disk.witnesses; };
  Log log(options_.cache_bytes);
  if (node.disk.start != LogIndex()) {
    log.restore_start(node.disk.start, node.disk.log[node.disk.start.value() - 1].term,
                      members_in(node.disk.log, node.disk.start));
  }
  for (const Entry& entry : node.disk.records)
    DRUMLIN_CHECK_OK(log.restore(entry));
  cause([&] {
    return id.to_string() + " starts: " + show(node.disk.state) + ", log " +
           sim::show(node.disk.log) + ", applied " + node.disk.applied.to_string();
  });
  node.raft = std::make_unique<Raft>(std::move(config), node.disk.state, std::move(log),
                                     node.disk.applied, node.disk.damage);
  node.disk.damage = node.raft->damage();
  if (node.disk.state_lost) node.raft->set_state_lost(true);
  if (node.stalled) node.raft->set_disk_stalled(true);
  tell([&](Watcher& w) { w.restarted(id); });
  settle(id);
}

void Cluster::tick(NodeId id) {
  if (!is_up(id)) return;
  cause([&] { return id.to_string() + " ticks"; });
  raft(id).tick();
  tell([&](Watcher& w) { w.ticked(id); });
  settle(id);
  if (options_.record && events_.back() == id.to_string() + " ticks") events_.pop_back();
}

void Cluster::propose(NodeId id, std::string data) {
  if (!is_up(id)) return;
  const Blob blob(std::move(data));
  cause([&] { return id.to_string() + " proposes " + std::to_string(blob.size()) + " bytes"; });
  const Result<Proposed> result = raft(id).propose(blob);
  if (!result.ok()) effect([&] { return std::string(code_name(result.code())); });
  tell([&](Watcher& w) { w.proposed(id, blob, result); });
  settle(id);
}

void Cluster::read(NodeId id, uint64_t read) {
  if (!is_up(id)) return;
  cause([&] { return id.to_string() + " reads " + std::to_string(read); });
  const Status status = raft(id).read_index(read);
  if (!status.ok()) effect([&] { return std::string(code_name(status.code())); });
  tell([&](Watcher& w) { w.read_asked(id, read, status); });
  settle(id);
}

void Cluster::request(NodeId id, const std::string& what,
                      const std::function<Status(Raft&)>& call) {
  if (!is_up(id)) return;
  cause([&] { return id.to_string() + " " + what; });
  const Status status = call(raft(id));
  if (!status.ok()) effect([&] { return status.to_string(); });
  settle(id);
}

void Cluster::transfer(NodeId id, NodeId to) {
  request(id, "hands over to " + to.to_string(),
          [&](Raft& r) { return r.transfer_leadership(to); });
}

void Cluster::add_learner(NodeId id, NodeId learner) {
  request(id, "adds learner " + learner.to_string(),
          [&](Raft& r) { return r.add_learner(learner); });
}

void Cluster::remove_learner(NodeId id, NodeId learner) {
  request(id, "removes learner " + learner.to_string(),
          [&](Raft& r) { return r.remove_learner(learner); });
}

void Cluster::change_voters(NodeId id, const Nodes& voters) {
  const bool lacks = std::any_of(nodes_.begin(), nodes_.end(),
                                 [](const auto& entry) { return entry.second.disk.state_lost; });
  if (lacks && !voters.empty() && voters.size() < 3) return;
  request(id, "changes the voters", [&](Raft& r) {
    Status status = r.change_voters(voters);
    if (status.ok()) nodes_.at(id).disk.witnesses.insert(voters.begin(), voters.end());
    if (status.ok()) fewest_voters_ = std::min(fewest_voters_, voters.size());
    return status;
  });
}

bool Cluster::persist_state(NodeId id) {
  Disk& disk = nodes_.at(id).disk;
  if (!is_up(id) || node(id).stalled || disk.states_under_way.empty()) return false;
  disk.state = disk.states_under_way.front();
  disk.states_under_way.pop_front();
  cause([&] { return id.to_string() + " persisted " + show(disk.state); });
  raft(id).hard_state_persisted(disk.state);
  tell([&](Watcher& w) { w.state_persisted(id, disk.state); });
  settle(id);
  return true;
}

bool Cluster::persist_log(NodeId id) {
  Disk& disk = nodes_.at(id).disk;
  if (!is_up(id) || node(id).stalled || disk.appends_under_way.empty()) return false;
  const Output::Append append = std::move(disk.appends_under_way.front());
  disk.appends_under_way.pop_front();
  disk.records.insert(disk.records.end(), append.entries.begin(), append.entries.end());
  write_to(disk.log, append.entries);
  cause([&] { return id.to_string() + " persisted " + show(append); });
  raft(id).log_persisted(append.id);
  tell([&](Watcher& w) { w.log_persisted(id, append); });
  settle(id);
  return true;
}

bool Cluster::fetch(NodeId id, bool fails) {
  Node& node = nodes_.at(id);
  if (!is_up(id) || node.fetches.empty()) return false;
  const Output::Fetch wanted = node.fetches.front();
  node.fetches.pop_front();
  std::vector<Entry> entries;
  size_t bytes = 0;
  const std::vector<Entry> log = node.disk.written();
  for (LogIndex i = wanted.first; i <= wanted.last && i.value() <= log.size() && !fails; ++i) {
    const Entry& entry = log[i.value() - 1];
    bytes += entry.data.size();
    if (!entries.empty() && bytes > wanted.max_bytes) break;
    entries.push_back(entry);
  }
  cause([&] { return id.to_string() + " fetched " + sim::show(entries); });
  node.raft->fetched(wanted, std::move(entries));
  settle(id);
  return true;
}

bool Cluster::apply(NodeId id) {
  Node& node = nodes_.at(id);
  if (!is_up(id) || node.disk.state_lost) return false;
  const LogIndex to = std::min(node.raft->commit(), node.raft->durable());
  if (to <= node.disk.applied) return false;
  node.disk.applied = to;
  node.raft->applied(to);
  settle(id);
  return true;
}

void Cluster::crash(NodeId id, size_t states, size_t appends, size_t part) {
  Node& node = nodes_.at(id);
  if (!node.raft) return;
  Disk& disk = node.disk;
  states = std::min(states, disk.states_under_way.size());
  appends = std::min(appends, disk.appends_under_way.size());
  cause([&] { return id.to_string() + " crashes"; });
  if (states > 0) {
    disk.state = disk.states_under_way[states - 1];
    effect([&] { return "on its disk: " + show(disk.state); });
  }
  for (size_t i = 0; i < appends; ++i) {
    std::vector<Entry> entries = disk.appends_under_way[i].entries;
    if (i + 1 == appends && part > 0 && part < entries.size()) entries.resize(part);
    disk.records.insert(disk.records.end(), entries.begin(), entries.end());
    write_to(disk.log, entries);
    effect([&] { return "on its disk: " + sim::show(entries); });
  }
  disk.states_under_way.clear();
  disk.appends_under_way.clear();
  node.fetches.clear();
  node.snapshots.clear();
  node.raft.reset();
  tell([&](Watcher& w) { w.crashed(id); });
}

std::vector<Message>::iterator Cluster::find(NodeId from, NodeId to, size_t which) {
  return std::find_if(network_.begin(), network_.end(), [&](const Message& m) {
    return m.from == from && m.to == to && which-- == 0;
  });
}

size_t Cluster::under_way(NodeId from, NodeId to) const {
  return static_cast<size_t>(std::count_if(network_.begin(), network_.end(), [&](const Message& m) {
    return m.from == from && m.to == to;
  }));
}

bool Cluster::deliver(NodeId from, NodeId to, size_t which) {
  const auto it = find(from, to, which);
  if (it == network_.end() || is_cut(from, to)) return false;
  const Message message = std::move(*it);
  network_.erase(it);
  if (!is_up(to)) return true;
  cause([&] { return to.to_string() + " gets " + to_string(message); });
  raft(to).step(message);
  tell([&](Watcher& w) { w.stepped(to, message); });
  settle(to);
  return true;
}

bool Cluster::drop(NodeId from, NodeId to, size_t which) {
  const auto it = find(from, to, which);
  if (it == network_.end()) return false;
  cause([&] { return "lost: " + to_string(*it); });
  network_.erase(it);
  return true;
}

bool Cluster::duplicate(NodeId from, NodeId to, size_t which) {
  const auto it = find(from, to, which);
  if (it == network_.end()) return false;
  network_.push_back(Message(*it));
  return true;
}

bool Cluster::send_part(NodeId from, NodeId to, size_t after, size_t count) {
  if (!leads(from) || from == to || is_cut(from, to)) return false;
  const std::vector<Entry> log = nodes_.at(from).disk.written();
  after = std::min(after, log.size());
  count = std::min(count, log.size() - after);
  Message m;
  m.type = MessageType::kAppend;
  m.from = from;
  m.to = to;
  m.term = raft(from).term();
  m.index = LogIndex(after);
  m.log_term = after == 0 ? Term() : log[after - 1].term;
  m.commit = raft(from).commit();
  const auto first = log.begin() + static_cast<std::ptrdiff_t>(after);
  m.entries.assign(first, first + static_cast<std::ptrdiff_t>(count));
  network_.push_back(std::move(m));
  return true;
}

void Cluster::cut(NodeId a, NodeId b) {
  if (a != b) cuts_.insert({std::min(a, b), std::max(a, b)});
}

void Cluster::set_slow(NodeId id, bool slow) {
  if (slow) {
    slow_.insert(id);
  } else {
    slow_.erase(id);
  }
}

bool Cluster::finish_disk(NodeId id) {
  bool any = false;
  while (!slow_.contains(id) && persist_state(id))
    any = true;
  while (!slow_.contains(id) && persist_log(id))
    any = true;
  while (fetch(id))
    any = true;
  return apply(id) || any;
}

void Cluster::stabilize(const std::set<NodeId>& nodes) {
  for (bool any = true; any;) {
    any = false;
    for (const NodeId id : nodes)
      any = finish_disk(id) || any;
    for (const NodeId from : nodes) {
      for (const NodeId to : nodes) {
        while (deliver(from, to))
          any = true;
      }
    }
  }
}

void Cluster::campaign(NodeId id) {
  const Role before = node(id).raft->role();
  const Term term = node(id).raft->term();
  for (size_t i = 0; i < options_.knobs.election_ticks_max; ++i) {
    tick(id);
    if (node(id).raft->role() != before || node(id).raft->term() != term) return;
  }
}

void Cluster::deliver_votes(NodeId from, NodeId to) {
  for (size_t i = 0; i < under_way(from, to) && !is_cut(from, to);) {
    const MessageType type = find(from, to, i)->type;
    const bool vote = type == MessageType::kPreVote || type == MessageType::kPreVoteReply ||
                      type == MessageType::kVote || type == MessageType::kVoteReply;
    if (vote && !leads(to)) {
      deliver(from, to, i);
    } else {
      ++i;
    }
  }
}

void Cluster::elect(NodeId id, const std::set<NodeId>& voters) {
  if (!is_up(id) || leads(id)) return;
  for (const NodeId voter : voters)
    tick(voter, options_.knobs.election_ticks_min);
  for (size_t attempt = 0; attempt < 4 && !leads(id); ++attempt) {
    campaign(id);
    // Pre-votes and votes; the first attempt may only teach it the present term.
    for (size_t round = 0; round < 2 && !leads(id); ++round) {
      while (persist_state(id)) {
      }
      for (const NodeId voter : voters) {
        deliver_votes(id, voter);
        while (persist_state(voter)) {
        }
        deliver_votes(voter, id);
      }
    }
  }
}

Term Cluster::newest_term() const {
  Term newest;
  for (const auto& [id, node] : nodes_) {
    // The leader of a node that is down may have replaced entries on its disk.
    newest = std::max(newest, node.raft ? node.raft->term() : node.disk.state.term);
  }
  return newest;
}

NodeId Cluster::leader() const {
  NodeId newest;
  for (const NodeId id : ids_) {
    if (leads(id) && (newest == NodeId() || node(id).raft->term() > node(newest).raft->term()))
      newest = id;
  }
  if (newest == NodeId()) return newest;
  const Raft& core = *node(newest).raft;
  const bool deposed = std::any_of(ids_.begin(), ids_.end(), [&](NodeId id) {
    return core.members().contains(id) && is_up(id) && node(id).raft->term() > core.term();
  });
  return deposed ? NodeId() : newest;
}

std::vector<std::string> Cluster::take_events() {
  return std::exchange(events_, {});
}

void Cluster::settle(NodeId id) {
  while (raft(id).has_output())
    take(id, raft(id).take_output());
  tell([&](Watcher& w) { w.settled(id); });
}

void Cluster::describe(const Node& node, const Output& output) {
  const auto line = [this](const std::string& text) { events_.push_back("  " + text); };
  if (output.role_changed) line(to_string(node.raft->role()));
  if (output.commit_changed) line("commit " + node.raft->commit().to_string());
  if (output.hard_state) line("writes " + show(*output.hard_state));
  for (const Output::Append& append : output.appends)
    line("writes " + show(append));
  for (const Message& m : output.messages)
    line("sends " + to_string(m) + (is_cut(m.from, m.to) ? " (lost)" : ""));
  for (const Output::Fetch& f : output.fetches) {
    line("fetches " + f.first.to_string() + ".." + f.last.to_string() + " for " +
         f.peer.to_string());
  }
  for (const Output::Snapshot& s : output.snapshots)
    line("wants to send a snapshot to " + s.peer.to_string());
  for (const Output::ReadReady& r : output.reads_ready)
    line("read " + std::to_string(r.id) + " at " + r.index.to_string());
  for (const uint64_t r : output.reads_failed)
    line("read " + std::to_string(r) + " fails");
  for (const NodeId damaged : output.passed_over)
    line("passes over the loss of " + damaged.to_string());
  if (output.healed != 0) line("healed of mark " + std::to_string(output.healed));
}

void Cluster::take(NodeId id, Output output) {
  Node& node = nodes_.at(id);
  if (options_.record) describe(node, output);
  tell([&](Watcher& w) { w.output(id, output); });

  if (output.healed != 0) {
    if (node.disk.damage.mark == output.healed) {
      node.disk.damage = {};
      node.disk.passable = node.disk.in_holes = {};
    }
    node.raft->mark_cleared(output.healed);
  }
  if (output.hard_state) node.disk.states_under_way.push_back(*output.hard_state);
  for (Output::Append& append : output.appends) {
    node.disk.appends_under_way.push_back(std::move(append));
  }
  for (Message& m : output.messages) {
    if (!is_cut(m.from, m.to)) network_.push_back(std::move(m));
  }
  for (const Output::Fetch& f : output.fetches)
    node.fetches.push_back(f);
  for (const Output::Snapshot& s : output.snapshots)
    node.snapshots.push_back(s);
}

}  // namespace drumlin::raft::sim
