#include "sim/plan/draw_sites.h"

#include <algorithm>

#include "sim/plan/draw_drill.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/draw_site_steps.h"
#include "sim/plan/site_steps.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kStandbysPercent = 16;
constexpr uint32_t kRemotesPercent = 12;

bool has_step(const Plan& plan, bool (SiteStep::*is_such)() const, bool before_settle = false) {
  for (const std::string& line : plan.steps) {
    const SiteStep step = SiteStep::parse(line).value();
    if (before_settle && step.kind == SiteStep::Kind::kSettle) break;
    if ((step.*is_such)()) return true;
  }
  return false;
}

// A restart of a shard loses entries that the other site or a remote may have.
void keep_majorities(Plan& plan) {
  for (Fault& fault : plan.faults) {
    if (fault.kind == FaultKind::kLoseNode) fault.c = 0;
  }
  plan.lost_objects = 0;
}

void remove_clients(Plan& plan) {
  plan.ops.clear();
  plan.users = plan.operator_steps = plan.slow_clients = plan.full_node = plan.final_repair = 0;
  plan.clients = 1;
}

// A standby has only the settings that its lines in a plan can have.
void fit_standby(Plan& plan) {
  Plan& standby = plan.standby.at(0);
  remove_clients(standby);
  keep_majorities(standby);
  Plan lines_only;
  lines_only.shards = plan.shards;
  lines_only.duration_ms = plan.duration_ms;
  lines_only.standby = plan.standby;
  plan.standby = Plan::decode(lines_only.encode()).value().standby;
}

void draw_site_settings(Rng rng, Plan& plan) {
  const auto log = [&](uint64_t low, uint64_t high) {
    return static_cast<uint32_t>(rng.log_uniform(low, high));
  };
  // Other workloads have consumers that must miss nothing.
  if (plan.remotes != 0 && plan.ops.empty()) plan.gaps = rng.chance(1, 2) ? 1 : 0;
  if (plan.standby.empty()) return;
  plan.cut_ms = log(100, 700);
  plan.link_ms = log(1, 50);
  if (rng.chance(1, 3)) plan.feed_bytes = log(8192, 65'536);
  // The limit stops writes, which the other clients take for a violation.
  if (plan.ops.empty() && rng.chance(1, 3)) plan.max_lag_ms = 5000;
  // A small limit also makes comparisons take many pages.
  if (rng.chance(1, 3)) plan.copy_bytes_per_s = log(200'000, 800'000);
}

void draw_site_holds(Rng rng, Plan& plan) {
  const auto salt = static_cast<uint32_t>(rng.below(1'000'000));
  if (rng.chance(1, 3)) {
    const bool of_remotes = plan.remotes != 0 && (plan.standby.empty() || rng.chance(1, 2));
    const auto every_ms = static_cast<uint32_t>(rng.log_uniform(500, 5000));
    const auto longest_ms = static_cast<uint32_t>(rng.log_uniform(20, 1500));
    plan.holds.insert(plan.holds.begin(), {of_remotes ? "remote/" : "site/", of_remotes ? 25U : 50U,
                                           salt, every_ms, longest_ms});
  } else if (!plan.standby.empty() && rng.chance(1, 3)) {
    plan.holds.insert(plan.holds.begin(), {"router/site_gate", 100, salt, 20, 150});
  }
}

}  // namespace

SiteChoice choose_sites(Rng rng, bool is_default_mix, Scenario& scenario) {
  const auto chooses = [&](uint32_t asked, uint32_t usual) {
    return rng.below(100) < (asked != Scenario::kDrawn ? asked : is_default_mix ? usual : 0);
  };
  SiteChoice out;
  if (scenario.budget == 0 || scenario.kv == KvEngine::kMemory || scenario.buckets_per_user != 0)
    return out;
  out.standby = chooses(scenario.standbys, kStandbysPercent);
  out.remotes = chooses(scenario.remotes, kRemotesPercent);
  if (!out.any()) return out;
  if (out.remotes && scenario.standbys == Scenario::kDrawn && rng.chance(2, 5)) out.standby = true;
  out.only_site_clients = scenario.ops == 0 || rng.chance(1, 2);
  // docs/SIMULATOR-REFERENCE.md, "What plans exclude", has the reasons.
  leave_out(scenario, {"survivor", "damage_all", "lost_disks", "old_disk", "readdress", "displace",
                       "fill", "drill"});
  if (out.only_site_clients) leave_out(scenario, {"theme", "upgrade", "recreate"});
  scenario.histories = scenario.older_levels = 0;
  const Scenario usual;
  scenario.nodes_max = std::clamp(4U, scenario.nodes_min, scenario.nodes_max);
  scenario.shards_min = std::clamp(2U, scenario.shards_min, scenario.shards_max);
  scenario.shards_max = std::clamp(8U, scenario.shards_min, scenario.shards_max);
  if (scenario.ops == 0 || scenario.ops == usual.ops) scenario.ops = 80;
  // The steps have faults too, and clusters that are mostly down change no roles.
  if (scenario.fault_every_ms == usual.fault_every_ms) scenario.fault_every_ms *= 4;
  if (out.only_site_clients && scenario.duration_ms == usual.duration_ms)
    scenario.duration_ms = 30'000;
  if (scenario.inline_bytes == 0)
    scenario.inline_bytes = static_cast<uint32_t>(rng.log_uniform(256, 8192));
  return out;
}

Scenario scenario_of_standby(Rng rng, const Scenario& scenario, const Plan& primary) {
  constexpr std::array<uint32_t, 7> kSizes = {1, 1, 1, 2, 3, 3, 4};
  Scenario out;
  out.faults = scenario.faults;
  // All its nodes are needed at the end.
  leave_out(out, {"rollback", "replace", "theme", "upgrade", "recreate", "change_secret", "clock"});
  out.fault_every_ms = scenario.fault_every_ms;
  out.nodes_min = out.nodes_max = rng.pick(kSizes);
  out.shards_min = out.shards_max = primary.shards;
  out.duration_ms = primary.duration_ms;
  out.inline_bytes = static_cast<uint32_t>(rng.log_uniform(256, 16'384));
  out.oracle = scenario.oracle;
  out.ops = 1;
  out.histories = out.older_levels = 0;
  return out;
}

void draw_sites(Rng rng, const SiteChoice& choice, const Scenario& scenario, Plan& plan) {
  plan.remotes = choice.remotes ? 1 : 0;
  if (choice.only_site_clients) remove_clients(plan);
  if (choice.standby) fit_standby(plan);
  keep_majorities(plan);
  // The site clients need buckets of their own.
  lift_bucket_limit(plan);
  // The feature levels of sites and remotes wait for every node.
  if (plan.comeback == 0 && plan.core != (1U << plan.nodes) - 1) plan.old_nodes = 0;
  draw_site_settings(rng.stream("settings"), plan);
  if (wants(scenario, "hold") && scenario.fault_every_ms != 0)
    draw_site_holds(rng.stream("holds"), plan);
  plan.steps = draw_site_steps(rng.stream("steps"), plan);
  if (plan.remotes != 0 || has_step(plan, &SiteStep::promotes))
    std::erase_if(plan.faults, [](const Fault& fault) { return fault.kind == FaultKind::kClock; });
}

std::string why_not_with_sites(const Plan& plan) {
  if (!plan.has_site_clients())
    return plan.steps.empty() ? "" : R"(a step needs "standby nodes N" or "remotes 1")";
  if (!plan.ops.empty() && has_step(plan, &SiteStep::changes_roles, /*before_settle=*/true))
    return R"(in a plan with operations, the roles can change only after "step settle")";
  if (plan.survivor + plan.damaged_bits + plan.lost_objects + plan.lost_disks + plan.old_disk +
              plan.fill_kib + plan.buckets_per_user !=
          0 ||
      !plan.history.empty() || drill_of(plan) != Drill::kNone || plan.budget == 0 ||
      plan.kv == KvEngine::kMemory) {
    return "a standby or remotes do not go with a history, a drill, a loss at the end, "
           "buckets_per_user, \"budget 0\" or \"kv memory\"";
  }
  return {};
}

}  // namespace drumlin::sim
