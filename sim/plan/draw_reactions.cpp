#include "sim/plan/draw_reactions.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

// Kinds of requests, as in replica/transport/wire.h. The others are those of snapshots, chunks,
// rows, members and cells.
constexpr int64_t kProposalKind = 3;
constexpr int64_t kQueryKind = 4;
constexpr std::array<int64_t, 11> kOtherKinds = {5, 8, 9, 10, 11, 20, 21, 25, 26, 27, 40};
constexpr uint64_t kRaftTypes = 9;

// `for_clients`: mostly what a request waits for.
int64_t draw_message_kind(Rng& rng, bool for_clients) {
  const uint64_t roll = rng.below(for_clients ? 20 : 6);
  if (roll < 2) return kHeldRaft + static_cast<int64_t>(rng.between(1, kRaftTypes));
  int64_t request = roll == 4 || roll == 6 ? kQueryKind : kProposalKind;
  if (roll < 4) request = rng.pick(kOtherKinds);
  return rng.chance(1, 5) ? kHeldReplies + request : request;
}

uint32_t draw_sender(Rng& rng, const Plan& plan) {
  return static_cast<uint32_t>(rng.between(1, plan.nodes));
}

// `fault` has its time, kind and sender. Returns the time at which it ends.
uint32_t add_delay(Rng& rng, const Scenario& scenario, Plan& plan, Fault fault) {
  if (fault.kind == FaultKind::kHoldMessages) {
    fault.b = draw_message_kind(rng, plan.reactions > 0);
  } else if (plan.nodes > 1 && rng.chance(5, 6)) {
    fault.b = 1 + static_cast<int64_t>((fault.a + rng.below(plan.nodes - 1)) % plan.nodes);
  }
  fault.c = static_cast<int64_t>(rng.between(500, 3000));
  // Mostly below the timeouts, so that only the order of events changes.
  fault.d =
      static_cast<int64_t>(rng.chance(1, 6) ? rng.between(500, 2000) : rng.log_uniform(40, 500));
  if (wants(scenario, word_of(fault.kind))) insert(plan, fault);
  return fault.at_ms + static_cast<uint32_t>(fault.c);
}

}  // namespace

void choose_reactions(Rng rng, Scenario& scenario) {
  const bool other_workloads = scenario.ledger_steps + scenario.model_steps +
                                   scenario.tenant_steps + scenario.serial_steps +
                                   scenario.key_steps + scenario.appenders + scenario.races >
                               0;
  if (!wants(scenario, "slow_link") || !wants(scenario, "theme") || other_workloads) return;
  if (scenario.budget == 0 || scenario.ops == 0 || scenario.fault_every_ms == 0 ||
      scenario.buckets_per_user != 0)
    return;
  if (!rng.chance(scenario.reactions != 0 ? 8 : 1, 12)) return;
  if (scenario.reactions == 0) scenario.reactions = static_cast<uint32_t>(rng.between(12, 16));
  std::vector<std::string_view> others = {"crash", "power",     "stop",    "pause", "clock",
                                          "stall", "partition", "one_way", "cut",   "half_open",
                                          "reset", "hold",      "aim"};
  rng.shuffle(others);
  others.resize(rng.below(3));
  // These affect all suitable plans if they come first.
  constexpr std::array<std::string_view, 5> kRarer = {"change_secret", "damage_all", "fill",
                                                      "new_disk", "upgrade"};
  if (rng.chance(1, 3)) others.insert(others.begin(), rng.pick(kRarer));
  if (rng.chance(1, 3)) others.emplace_back("clog");
  others.insert(others.end(), {"slow_link", "hold_messages", "kill_all"});
  std::string faults;
  for (const std::string_view word : others) {
    if (wants(scenario, word)) faults += std::string(word) + ",";
  }
  scenario.faults = std::move(faults);
}

void draw_delays(Rng rng, const Scenario& scenario, Plan& plan) {
  if (scenario.fault_every_ms == 0) return;
  const uint32_t sender = draw_sender(rng, plan);
  const bool some = rng.chance(1, 3);
  for (const FaultKind kind : {FaultKind::kSlowLink, FaultKind::kHoldMessages}) {
    if (kind == FaultKind::kHoldMessages && plan.nodes == 1) return;
    if (plan.reactions > 0) {
      for (uint32_t at = 0; at < plan.duration_ms;)
        at = add_delay(rng, scenario, plan, {at, kind, sender});
      continue;
    }
    for (uint64_t left = some ? rng.below(3) : 0; left > 0; --left) {
      const auto at = static_cast<uint32_t>(rng.below(plan.duration_ms));
      add_delay(rng, scenario, plan, {at, kind, draw_sender(rng, plan)});
    }
  }
}

void draw_aim_at_acknowledgements(Rng rng, const Scenario& scenario, Plan& plan) {
  constexpr std::array kKinds = {FaultKind::kKillAll, FaultKind::kKillAll, FaultKind::kKillAll,
                                 FaultKind::kCrash,   FaultKind::kPower,   FaultKind::kPartition};
  const bool transactions =
      plan.transfers + plan.ledger_steps + plan.model_steps + plan.serial_steps + plan.reactions >
      0;
  if (!wants(scenario, "kill_all") || scenario.fault_every_ms == 0) return;
  if (!transactions && rng.chance(1, 10)) {
    const auto at = static_cast<uint32_t>(rng.below(plan.duration_ms * 3 / 4 + 1));
    insert(plan, {at, FaultKind::kKillAll, 1, static_cast<int64_t>(rng.log_uniform(100, 1500))});
  }
  if (!transactions || !rng.chance(1, 3)) return;
  Aim aim;
  aim.when = Moment::kAcknowledged;
  aim.every = static_cast<uint32_t>(rng.between(5, 25));
  aim.times = static_cast<uint32_t>(rng.between(1, 2));
  aim.after_ms = static_cast<uint32_t>(rng.chance(1, 2) ? 0 : rng.log_uniform(1, 30));
  aim.kind = rng.pick(kKinds);
  aim.b = aim.kind == FaultKind::kCrash || aim.kind == FaultKind::kPower ? 1 : 0;
  aim.lasts_ms = static_cast<uint32_t>(rng.log_uniform(100, 1500));
  plan.aims.push_back(aim);
}

void draw_secret_change(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "change_secret") || scenario.fault_every_ms == 0) return;
  if (plan.nodes < 2 || plan.oracle != 0) return;
  if (!rng.chance(1, 10) && !scenario.faults.starts_with("change_secret")) return;
  const auto at = static_cast<uint32_t>(rng.below(plan.duration_ms / 2 + 1));
  const uint32_t first = draw_sender(rng, plan);
  const auto pause =
      static_cast<int64_t>(rng.between(100, 100 + plan.duration_ms / 2 / plan.nodes));
  // The change waits for the last upgrade, because an earlier release has only one secret.
  const std::vector<Fault> faults = std::exchange(plan.faults, {});
  for (Fault fault : faults) {
    if (fault.kind == FaultKind::kUpgrade) fault.at_ms /= 3;
    insert(plan, fault);
  }
  insert(plan, {at, FaultKind::kChangeSecret, first, pause});
}

}  // namespace drumlin::sim
