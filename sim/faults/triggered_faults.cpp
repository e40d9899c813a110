#include "sim/faults/triggered_faults.h"

#include <algorithm>
#include <array>

#include "shard/command.h"

namespace drumlin::sim {
namespace {

bool is_step_of_coding(const raft::Entry& entry) {
  constexpr std::array<std::string_view, 5> kSteps = {"BeginCoding", "FinishCoding", "MoveSlot",
                                                      "SwitchSlot", "ForgetFragments"};
  return !entry.command().empty() &&
         std::ranges::count(kSteps, shard::kind_name(entry.command())) > 0;
}

bool is_step_of_packing(const raft::Entry& entry) {
  return shard::is_kind<shard::BeginPack>(entry.command()) ||
         shard::is_kind<shard::KeepPack>(entry.command());
}

}  // namespace

TriggeredFaults::TriggeredFaults(World& world, const Plan& plan, Cluster& cluster, Strike strike)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      strike_(std::move(strike)),
      minority_rng_(world.stream("friends")),
      counts_(plan.aims.size()) {
  cluster.replica_events().listen([this](const ReplicaEvent& event) { on_event(event); });
  cluster.on_acknowledged([this](uint32_t node) {
    meet(node, [](const Aim& aim) { return aim.when == Moment::kAcknowledged; });
  });
}

// The fault ends before the hold, so a node that is to die does so with the fiber still at its
// site.
void TriggeredFaults::held(const Holds::Hold& hold, HoldRule::Then then) {
  using Then = HoldRule::Then;
  constexpr uint32_t kMaxStrikes = 6;  // of a rule: the cluster must get some work done
  if (!active_ || then == Then::kNothing || ++hold_strikes_[hold.rule] > kMaxStrikes) return;
  Aim aim;
  aim.lasts_ms = static_cast<uint32_t>(to_ms(hold.length) * 7 / 8);
  if (then == Then::kCrash || then == Then::kPower) {
    aim.kind = then == Then::kCrash ? FaultKind::kCrash : FaultKind::kPower;
    aim.b = 1;
  }
  world_.counters().injected("aim");
  in(0,
     [this, aim, node = then == Then::kDepose ? last_proposer_ : hold.node] { fire(aim, node); });
}

void TriggeredFaults::end() {
  world_.holds().end();
  active_ = false;
  cut_.reset();  // all partitions end by themselves
}

bool TriggeredFaults::leads(const ReplicaEvent& event) const {
  const auto leader = leaders_.find(event.group);
  return leader != leaders_.end() && leader->second == std::pair(event.term, event.node);
}

bool TriggeredFaults::is_moment(const Aim& aim, const ReplicaEvent& event) const {
  using What = ReplicaEvent::What;
  const bool in_any_shard = aim.when == Moment::kCoding || aim.when == Moment::kPacking;
  if (event.group != GroupId(aim.shard) && !in_any_shard) return false;
  switch (aim.when) {
    case Moment::kElected:
      return event.what == What::kElected;
    case Moment::kProposed:
      return event.what == What::kAppended && leads(event);
    case Moment::kCommitted:
      return event.what == What::kCommitted && leads(event);
    case Moment::kOverwritten:
      return event.what == What::kAppended && event.replaced > 0;
    case Moment::kVoted:
      return event.what == What::kVoted && event.peer != NodeId();
    case Moment::kInstalled:
      return event.what == What::kInstalled;
    case Moment::kStarted:
      return event.what == What::kStarted;
    case Moment::kCoding:
      return event.what == What::kAppended && leads(event) &&
             std::ranges::any_of(event.entries, is_step_of_coding);
    case Moment::kPacking:
      return event.what == What::kAppended && leads(event) &&
             std::ranges::any_of(event.entries, is_step_of_packing);
    case Moment::kAcknowledged:
      return false;
  }
  return false;
}

void TriggeredFaults::on_event(const ReplicaEvent& event) {
  if (event.what == ReplicaEvent::What::kElected) leaders_[event.group] = {event.term, event.node};
  if (event.what == ReplicaEvent::What::kAppended && leads(event))
    last_proposer_ = static_cast<uint32_t>(event.node.value());
  meet(static_cast<uint32_t>(event.node.value()),
       [&](const Aim& aim) { return is_moment(aim, event); });
}

void TriggeredFaults::meet(uint32_t node, const std::function<bool(const Aim&)>& suits) {
  if (!active_) return;
  for (size_t i = 0; i < counts_.size(); ++i) {
    const Aim& aim = plan_.aims[i];
    Counts& counts = counts_[i];
    if (counts.struck >= aim.times || !suits(aim)) continue;
    if (++counts.met % aim.every != 0) continue;
    ++counts.struck;
    world_.counters().injected("aim");
    in(aim.after_ms, [this, &aim, node] { fire(aim, node); });
  }
}

void TriggeredFaults::in(uint32_t ms, std::function<void()> action) {
  world_.at(world_.now() + std::chrono::milliseconds(ms), [this, act = std::move(action)] {
    if (active_) act();
  });
}

void TriggeredFaults::fire(const Aim& aim, uint32_t node) {
  if (!cluster_.running(node)) return;
  world_.counters().effective("aim");
  if (aim.kind == FaultKind::kPartition || aim.kind == FaultKind::kOneWay) {
    cut_off(aim, node);
    return;
  }
  const bool dies = aim.kind == FaultKind::kCrash || aim.kind == FaultKind::kPower;
  strike_({0, aim.kind, node, dies ? aim.b : aim.lasts_ms});
  if (dies) in(aim.lasts_ms, [this, node] { strike_({0, FaultKind::kRestart, node}); });
}

// Isolates the node from all but `b` other nodes, but not from the clients. Their writes become a
// log tail that only this minority has.
void TriggeredFaults::cut_off(const Aim& aim, uint32_t node) {
  if (cut_ && std::find(cut_->inside.begin(), cut_->inside.end(), node) != cut_->inside.end())
    return;
  std::vector<uint32_t> others;
  for (uint32_t n = 1; n <= cluster_.nodes(); ++n) {
    if (n != node) others.push_back(n);
  }
  minority_rng_.shuffle(others);
  Cut cut{{node}, {}, aim.kind == FaultKind::kPartition};
  for (size_t i = 0; i < others.size(); ++i)
    (i < static_cast<size_t>(aim.b) ? cut.inside : cut.outside).push_back(others[i]);
  if (cut.outside.empty()) return;
  reconnect();
  if (cut.both) {
    world_.network().partition(hosts(cut.inside), hosts(cut.outside));
  } else {
    world_.network().block(hosts(cut.inside), hosts(cut.outside));
  }
  cut_ = std::move(cut);
  in(aim.lasts_ms, [this, number = ++cuts_] {
    if (number == cuts_) reconnect();
  });
}

SimNetwork::Hosts TriggeredFaults::hosts(const std::vector<uint32_t>& nodes) const {
  SimNetwork::Hosts out;
  for (const uint32_t node : nodes)
    out.push_back(cluster_.machine(node).ip());
  return out;
}

void TriggeredFaults::reconnect() {
  if (!cut_) return;
  world_.network().unblock(hosts(cut_->inside), hosts(cut_->outside));
  if (cut_->both) world_.network().unblock(hosts(cut_->outside), hosts(cut_->inside));
  cut_.reset();
}

}  // namespace drumlin::sim
