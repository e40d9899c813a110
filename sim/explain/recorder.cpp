#include "sim/explain/recorder.h"

#include <fmt/format.h>

#include <algorithm>

#include "shard/command.h"
#include "shard/placement.h"
#include "sim/explain/schedule_recorder.h"
#include "sim/explain/transaction_recorder.h"
#include "sim/explain/words.h"
#include "sim/oracle/history/steps.h"
#include "sim/plan/script.h"
#include "sim/rigs/raft/schedule.h"
#include "sim/workload/keys.h"

namespace drumlin::sim {
namespace {

// A message counts as lost once this many later ones are in flight on its link.
constexpr size_t kMaxFlying = 64;

int64_t number(uint64_t value) {
  return static_cast<int64_t>(value);
}

int64_t micros(Duration duration) {
  return duration.count() / 1000;
}

}  // namespace

Recorder::Recorder(const Plan& plan, uint32_t site) : plan_(plan), site_(site) {}
Recorder::~Recorder() = default;

void Recorder::on_raft_cluster(raft::sim::Cluster& cores) {
  schedule_ = std::make_unique<ScheduleRecorder>(*this, &cores);
}

void Recorder::on_command(std::string_view line) {
  if (!schedule_) schedule_ = std::make_unique<ScheduleRecorder>(*this, nullptr);
  schedule_->command(line);
}

void Recorder::on_event(std::string_view line) {
  schedule_->event(line);
}

RunOptions Recorder::options() {
  RunOptions out{.run_observer = this, .observed_site = site_, .only_warnings = true};
  if (!plan_.script.empty())
    out.log = [this](observe::Level /*level*/, std::string_view line) { on_log(line); };
  return out;
}

int64_t Recorder::node_number(uint32_t site, uint64_t node) const {
  return number(node) + (site == 1 && shows_both_sites() ? plan_.nodes : 0);
}

int64_t Recorder::shard_number(uint32_t site, uint64_t shard) const {
  return number(shard) + (site == 1 && shows_both_sites() ? plan_.shards : 0);
}

size_t Recorder::nodes() const {
  if (shows_both_sites()) return plan_.nodes + plan_.standby[0].nodes;
  if (!plan_.script.empty()) {
    const auto added = std::ranges::count(actions_of(plan_), Action::Verb::kAdd, &Action::verb);
    return plan_.nodes + static_cast<size_t>(added);
  }
  if (site_ == 1) return plan_.standby.at(0).nodes;
  if (plan_.schedule.empty()) return std::max(plan_.nodes, last_joiner(plan_.history));
  return plan_.rig == raft::sim::kRig.name ? raft::sim::nodes_of(plan_.schedule) : 1;
}

int64_t Recorder::now() const {
  if (schedule_) return schedule_->now();
  return micros(world_->now().time_since_epoch()) - 1'000'000;  // the world begins at 1 s
}

int64_t Recorder::text(std::string_view words) {
  const auto known = numbers_.find(words);
  if (known != numbers_.end()) return known->second;
  numbers_.emplace(words, number(texts.size()));
  texts.emplace_back(words);
  return number(texts.size()) - 1;
}

void Recorder::note(uint64_t node, std::string_view words) {
  notes.add({now(), number(node), text(words)});
}

void Recorder::on_begin(World& world, Cluster& cluster) {
  world_ = &world;
  if (!plan_.standby.empty() && !shows_both_sites())
    note(0, fmt::format("these are the nodes of site {}", site_));
  const uint32_t site = cluster.site();
  cluster.replica_events().listen([this, &cluster, site](ReplicaEvent event) {
    if (event.what == ReplicaEvent::What::kApplied) note_members(cluster, event.group);
    const auto renumbered = [&](NodeId id) {
      return id == NodeId() ? id : NodeId(static_cast<uint64_t>(node_number(site, id.value())));
    };
    event.node = renumbered(event.node);
    event.peer = renumbered(event.peer);
    event.group = GroupId(static_cast<uint64_t>(shard_number(site, event.group.value())));
    happened(event);
  });
  cluster.on_exit([this, &cluster, site](uint32_t node, Exit how) {
    ended(static_cast<uint32_t>(node_number(site, node)), how, cluster.machine(node).halt_reason());
  });
  clusters_.push_back(&cluster);
  of_transactions_.push_back(std::make_unique<TransactionRecorder>(*this, cluster));
  world.trace().listen([this](const Trace::Entry& entry) { traced(entry); });
}

// A violation ends the phase in which it was found. The violating step is still recorded.
void Recorder::on_phase(std::string_view phase) {
  over_ = over_ || violation.has_value();
  if (over_) return;
  note(0, phase);
}

void Recorder::on_own_step(std::string_view words) {
  if (!over_) note(0, fmt::format("the simulator {}", words));
}

void Recorder::on_fault(const Fault& fault) {
  if (over_) return;
  faults.add({now(), text(word_of(fault.kind)), fault.a, fault.b, fault.c, fault.d});
}

void Recorder::on_hold(const Holds::Hold& hold) {
  if (over_) return;
  faults.add({now(), text("hold"), hold.node, to_ms(hold.length), text(hold.site), 0});
}

void Recorder::on_request(uint32_t client, const Op& op, uint32_t node) {
  if (over_ || site_ != 0) return;
  const std::string bucket = bucket_name(op.bucket);
  const std::string key = key_name(op.key, plan_.odd_keys != 0);
  int64_t shard = -1;
  std::string words = fmt::format("{} {}", word_of(op.kind), bucket);
  switch (op.kind) {
    case OpKind::kCreateBucket:
    case OpKind::kDeleteBucket:
    case OpKind::kHeadBucket:
      shard = shard::kCatalogueShard;
      break;
    case OpKind::kList:
    case OpKind::kListV1:
    case OpKind::kDeleteMany:
    case OpKind::kDeleteManyIf:
    case OpKind::kListUploads:
    case OpKind::kListBuckets:
    case OpKind::kIntrude:
    case OpKind::kOldKey:
    case OpKind::kRotateKey:
      break;
    default:
      shard = shard::shard_of(bucket, key, std::min<uint32_t>(16, plan_.shards), plan_.shards);
      words += "/" + shortened(key);
  }
  asked_[client] = requests.rows();
  requests.add({now(), -1, client, node, text(words), shard, 0, 0, text("")});
}

void Recorder::on_response(uint32_t client, const S3Answer& answer) {
  if (over_ || site_ != 0) return;
  const size_t row = asked_.at(client);
  asked_.erase(client);
  requests.cell(row, 1) = now() - requests.cell(row, 0);
  requests.cell(row, 6) = answer.status;
  requests.cell(row, 7) = number(answer.version);
  const std::string_view id = answer.headers.get("x-amz-meta-id");
  requests.cell(row, 8) = text(shortened(answer.code.empty() ? id : answer.code));
}

void Recorder::on_violation() {
  violation = Violation{steps.rows(), messages.rows(), now()};
}

void Recorder::happened(const ReplicaEvent& event) {
  if (over_) return;
  Term& term = terms_[{event.node, event.group}];
  using What = ReplicaEvent::What;
  term = event.what == What::kStarted ? event.term : std::max(term, event.term);
  switch (event.what) {
    case What::kStarted:
      return began(event);
    case What::kSending:
      return sent(event);
    case What::kReceived:
      return arrived(event);
    case What::kElected:
      return step(event, Step::kElected);
    case What::kAppended:
      return appended(event);
    case What::kDurable:
      return step(event, Step::kDurable);
    case What::kVoted:
      return step(event, Step::kVoted, number(event.peer.value()));
    case What::kCommitted:
      return step(event, Step::kCommitted);
    case What::kApplied: {
      const auto reply = shard::decode_reply(event.reply);
      return step(event, Step::kApplied, reply.ok() ? number(reply->version) : 0);
    }
    case What::kInstalled:
      return step(event, Step::kInstalled);
    case What::kServed:
      return step(event, Step::kServed);
    case What::kAudited:
      return step(event, Step::kAudited, text(fmt::format("{:016x}", event.hash)));
    case What::kConfirmed:
    case What::kReliedOn:
      return;
  }
}

void Recorder::step(const ReplicaEvent& event, Step what, int64_t extra) {
  steps.add({now(), number(event.node.value()), number(event.group.value()),
             static_cast<int64_t>(what), number(event.index.value()), number(event.term.value()),
             extra});
}

void Recorder::note_members(const Cluster& cluster, GroupId group) {
  const raft::Membership& committed = cluster.raft().members(group);
  std::pair<int64_t, int64_t> sets;
  for (const NodeId node : committed.all()) {
    const int64_t bit = int64_t{1} << (node_number(cluster.site(), node.value()) - 1);
    sets.first |= committed.votes(node) ? bit : 0;
    sets.second |= bit;
  }
  const int64_t shard = shard_number(cluster.site(), group.value());
  if (std::exchange(members_[shard], sets) != sets && !over_)
    members.add({now(), shard, sets.first, sets.second});
}

// A log is recorded as runs of entries with the same term.
void Recorder::began(const ReplicaEvent& event) {
  const raft::Log& log = *event.log;
  ReplicaEvent at = event;
  at.index = log.start();
  at.term = log.term_at(log.start());
  step(at, Step::kStarted, number(log.last_index().value()));
  for (LogIndex first = log.start() + 1; first <= log.last_index();) {
    LogIndex last = first;
    while (last < log.last_index() && log.term_at(last + 1) == log.term_at(first))
      ++last;
    at.index = first;
    at.term = log.term_at(first);
    step(at, Step::kHeld, number(last.value()));
    first = last + 1;
  }
  at.term = event.term;
  step(at, Step::kVoted, number(event.peer.value()));
}

void Recorder::appended(const ReplicaEvent& event) {
  ReplicaEvent at = event;
  for (const raft::Entry& entry : event.entries) {
    at.index = entry.index;
    at.term = entry.term;
    step(at, Step::kAppended, text(words_for(at.group, entry)));
  }
}

std::string Recorder::name_of(const txn::TransactionId& id) {
  return fmt::format("no. {}", attempts_.emplace(id, attempts_.size() + 1).first->second);
}

std::string Recorder::words_for(GroupId group, const raft::Entry& entry) {
  const CommandSummary order = summarize(entry, [this](const auto& id) { return name_of(id); });
  const shard::Session& session = order.session;
  if (session.node == 0) return order.words;
  const std::tuple proposal(group, session.node, session.boot, session.number);
  const LogIndex first = proposals_.emplace(proposal, entry.index).first->second;
  if (first == entry.index) return order.words;
  return fmt::format("{}, again: first as entry {}", order.words, first.value());
}

namespace {

auto identity(const raft::Message& m) {
  return std::tuple(static_cast<uint64_t>(m.type) * 2 + (m.reject ? 1 : 0), m.term.value(),
                    m.index.value(), m.commit.value(), m.round, m.entries.size());
}

}  // namespace

void Recorder::sent(const ReplicaEvent& event) {
  const raft::Message& m = *event.message;
  auto& flying = in_flight_[{event.node, event.peer, event.group}];
  if (flying.size() == kMaxFlying) flying.pop_front();
  flying.push_back({identity(m), messages.rows()});
  messages.add({now(), -1, number(event.group.value()),
                static_cast<int64_t>(m.type) * 2 + (m.reject ? 1 : 0), number(event.node.value()),
                number(event.peer.value()), number(m.term.value()), number(m.index.value()),
                number(m.entries.size())});
}

void Recorder::arrived(const ReplicaEvent& event) {
  const raft::Message& m = *event.message;
  auto& flying = in_flight_[{event.peer, event.node, event.group}];
  const auto it = std::find_if(flying.begin(), flying.end(),
                               [&](const InFlight& f) { return f.sent == identity(m); });
  if (it == flying.end()) return;  // a repeated frame
  messages.cell(it->row, 1) = now() - messages.cell(it->row, 0);
  flying.erase(it);
}

void Recorder::traced(const Trace::Entry& entry) {
  if (over_) return;
  if (!plan_.script.empty()) note_conditions();
  if (entry.kind == "held") return traced_hold(entry);
  if (entry.kind.starts_with("net.")) return traced_network(entry);
  if (entry.kind == "operator" && entry.text.starts_with("step ")) return note(0, entry.text);
  if (entry.kind == "rot") {
    const auto machine = static_cast<uint32_t>(entry.a);
    if (shows(site_of_machine(machine)))
      note(node_on_machine(machine), "a bit of " + shortened(entry.text) + " has flipped");
  }
  const uint32_t site = site_of_machine(entry.machine);
  if (!shows(site)) return;
  const auto node = static_cast<uint32_t>(node_number(site, node_on_machine(entry.machine)));
  if (entry.kind.starts_with("router.")) {
    traced_call(entry, site, node);
  } else if (entry.kind == "raft.role") {
    ReplicaEvent at;
    at.node = NodeId(node);
    at.group = GroupId(static_cast<uint64_t>(shard_number(site, entry.a)));
    at.term = terms_[{at.node, at.group}];
    step(at, Step::kRole, number(entry.b));
  } else if (entry.kind == "boot") {
    processes.add({now(), node, 1, 0, text("")});
  } else if (entry.kind == "pause") {
    processes.add({now(), node, 2, number(entry.a / 1000), text("")});
  } else if (entry.kind == "disk.error") {
    note(node, "a disk call on " + shortened(entry.text) + " has failed");
  }
}

void Recorder::traced_network(const Trace::Entry& entry) {
  if (entry.kind == "net.heal" && entry.b == site_) cuts.add({now(), 0, 0, 0});
  if (entry.kind != "net.block" && entry.kind != "net.unblock") return;
  // 0 for a client, an old address, or the other site.
  const auto node_of = [this](uint64_t tag) {
    const auto machine = static_cast<uint32_t>(tag);
    const uint32_t site = site_of_machine(machine);
    const int64_t node = node_number(site, node_on_machine(machine));
    return shows(site) && std::cmp_less_equal(node, nodes()) ? node : 0;
  };
  if (node_of(entry.a) == 0 || node_of(entry.b) == 0) return;
  cuts.add({now(), node_of(entry.a), node_of(entry.b), entry.kind == "net.block" ? 1 : 0});
}

// The events of TracedCall in router/shard_client.cpp. Nodes read for themselves all the time, so
// reads count only while a client waits at the node.
void Recorder::traced_call(const Trace::Entry& entry, uint32_t site, int64_t node) {
  const std::tuple key(entry.machine, entry.a, entry.b);
  if (entry.kind == "router.reply") {
    const auto open = open_calls_.extract(key);
    if (open.empty()) return;
    calls.cell(open.mapped(), 1) = now() - calls.cell(open.mapped(), 0);
    calls.cell(open.mapped(), 6) = text(entry.text);
    return;
  }
  const auto waits_here = [&](const auto& each) { return requests.cell(each.second, 3) == node; };
  if (entry.text == "read" && std::ranges::none_of(asked_, waits_here)) return;
  open_calls_.emplace(key, calls.rows());
  calls.add({now(), -1, shard_number(site, entry.a & UINT32_MAX), node,
             node_number(site, entry.a >> 32U), text(entry.text), text("")});
}

void Recorder::ended(uint32_t node, Exit how, std::string_view reason) {
  if (over_) return;
  processes.add({now(), node, 0, static_cast<int64_t>(how), text(shortened(reason))});
}

}  // namespace drumlin::sim
