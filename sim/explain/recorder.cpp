#include "sim/explain/recorder.h"

#include <fmt/format.h>

#include <algorithm>

#include "shard/command.h"
#include "shard/placement.h"
#include "sim/explain/schedule_recorder.h"
#include "sim/explain/words.h"
#include "sim/oracle/history/steps.h"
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

size_t Recorder::nodes() const {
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
  if (!plan_.standby.empty()) note(0, fmt::format("these are the nodes of site {}", site_));
  cluster.replica_events().listen([this](const ReplicaEvent& event) { happened(event); });
  cluster.on_exit([this, &cluster](uint32_t node, Exit how) {
    ended(node, how, cluster.machine(node).halt_reason());
  });
  world.trace().listen([this](const Trace::Entry& entry) { traced(entry); });
}

// A violation ends the phase in which it was found. The violating step is still recorded.
void Recorder::on_phase(std::string_view phase) {
  over_ = over_ || violation.has_value();
  if (over_) return;
  note(0, phase);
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
  term = std::max(term, event.term);
  using What = ReplicaEvent::What;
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

std::string Recorder::words_for(GroupId group, const raft::Entry& entry) {
  const CommandSummary order = summarize(entry);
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
  auto& flying = in_flight_[{event.node, m.to, event.group}];
  if (flying.size() == kMaxFlying) flying.pop_front();
  flying.push_back({identity(m), messages.rows()});
  messages.add({now(), -1, number(event.group.value()),
                static_cast<int64_t>(m.type) * 2 + (m.reject ? 1 : 0), number(event.node.value()),
                number(m.to.value()), number(m.term.value()), number(m.index.value()),
                number(m.entries.size())});
}

void Recorder::arrived(const ReplicaEvent& event) {
  const raft::Message& m = *event.message;
  auto& flying = in_flight_[{m.from, event.node, event.group}];
  const auto it = std::find_if(flying.begin(), flying.end(),
                               [&](const InFlight& f) { return f.sent == identity(m); });
  if (it == flying.end()) return;  // a repeated frame
  messages.cell(it->row, 1) = now() - messages.cell(it->row, 0);
  flying.erase(it);
}

void Recorder::traced(const Trace::Entry& entry) {
  if (over_) return;
  if (entry.kind.starts_with("net.")) return traced_network(entry);
  if (entry.kind == "operator" && entry.text.starts_with("step ")) return note(0, entry.text);
  if (entry.kind == "rot") {
    const auto machine = static_cast<uint32_t>(entry.a);
    if (site_of_machine(machine) == site_)
      note(node_on_machine(machine), "a bit of " + shortened(entry.text) + " has flipped");
  }
  if (site_of_machine(entry.machine) != site_) return;
  const uint32_t node = node_on_machine(entry.machine);
  if (entry.kind == "raft.role") {
    ReplicaEvent at;
    at.node = NodeId(node);
    at.group = GroupId(entry.a);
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
  const uint64_t from = entry.a - machine_number(site_, 0);
  const uint64_t to = entry.b - machine_number(site_, 0);
  if (std::max(from, to) > nodes()) return;  // a client, an old address, or the other site
  cuts.add({now(), number(from), number(to), entry.kind == "net.block" ? 1 : 0});
}

void Recorder::ended(uint32_t node, Exit how, std::string_view reason) {
  if (over_) return;
  processes.add({now(), node, 0, static_cast<int64_t>(how), text(shortened(reason))});
}

}  // namespace drumlin::sim
