#include "sim/plan/workloads.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <string_view>
#include <vector>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

uint32_t draw_log(Rng& rng, uint32_t low, uint32_t high) {
  return static_cast<uint32_t>(rng.log_uniform(low, high));
}

// Each number below `count` once in each block of that many seeds. Independent draws would leave a
// workload out of many a short campaign.
uint64_t draw_in_turn(uint64_t seed, uint64_t count) {
  std::vector<uint64_t> order(count);
  std::iota(order.begin(), order.end(), uint64_t{0});
  Rng(seed / count).stream("turns").shuffle(order);
  return order.at(seed % count);
}

// The fault sequences of these themes take many seconds.
bool needs_time(Theme theme) {
  return theme == Theme::kSnapshots || theme == Theme::kOldDisk || theme == Theme::kClocks;
}

// Prefixes of sites (sim/runtime/holds.h), and at most what percentage of their sites a rule holds:
// a held request only delays its client, but a held replica may stop the cluster.
struct Area {
  std::string_view sites;
  uint32_t max_percent;
};

std::vector<Area> areas_of(const Workloads& workloads) {
  std::vector<Area> out = {{"router/", 50}, {"replica/", 25}};
  if (workloads.bank) out.insert(out.end(), 3, {"router/txn/", 100});
  if (workloads.serial)
    out.insert(out.end(), {{"router/txn/", 100}, {"router/objects/", 100}, {"router/", 80}});
  if (workloads.model) out.insert(out.end(), {{"router/txn/", 100}, {"router/", 80}});
  if (workloads.versions) out.insert(out.end(), {{"router/objects/", 100}, {"router/", 80}});
  if (workloads.configuration) out.insert(out.end(), {{"router/bucket", 100}, {"s3/", 80}});
  if (workloads.tenants) out.push_back({"router/bucket", 100});
  if (workloads.ledger) {
    out.insert(
        out.end(),
        {{"router/txn/", 100}, {"router/changes/", 100}, {"router/backup/", 100}, {"router/", 80}});
  }
  if (!workloads.any())
    out.insert(out.end(), {{"router/bucket", 100}, {"s3/", 50}, {"replica/", 25}, {"*", 15}});
  return out;
}

HoldRule draw_rule(Rng& rng, const Area& area) {
  HoldRule rule;
  rule.sites = area.sites;
  rule.percent = draw_log(rng, area.max_percent / 4, area.max_percent);
  rule.salt = static_cast<uint32_t>(rng.below(1'000'000));
  return rule;
}

}  // namespace

Workloads draw_workloads(uint64_t seed, Theme theme, const Scenario& scenario) {
  Rng rng = Rng(seed).stream("workloads");
  Workloads out;
  // Their checkers need progress at the end.
  if (scenario.budget == 0 || scenario.ops == 0) return out;
  out.ledger = scenario.ledger_steps != 0;
  out.model = scenario.model_steps != 0;
  out.tenants = scenario.tenant_steps != 0;
  out.reactions = scenario.reactions != 0;
  out.serial = scenario.serial_steps != 0 || out.reactions;
  out.keys = scenario.key_steps != 0;
  out.appends = scenario.appenders != 0;
  out.races = scenario.races != 0;
  out.many_shards = rng.stream("many shards").chance(1, 6);
  out.bank = theme == Theme::kTransactions;
  // These themes are about what the S3 clients write.
  const bool objects = theme == Theme::kBuckets || theme == Theme::kSpace;
  if (out.any() || objects) return out;
  constexpr std::array kKinds = {
      &Workloads::bank,   &Workloads::versions, &Workloads::configuration, &Workloads::ledger,
      &Workloads::ledger, &Workloads::model,    &Workloads::versions,      &Workloads::serial,
      &Workloads::serial, &Workloads::model};
  const uint64_t turn = draw_in_turn(seed, 2 * kKinds.size());
  if (turn >= kKinds.size()) return out;
  out.*kKinds.at(turn) = true;
  if (rng.chance(1, 2)) out.*rng.pick(kKinds) = true;
  out.versions = out.versions && !out.ledger;
  out.tenants = rng.chance(1, 5);
  // The limit applies to root too, so these would not get their buckets.
  if (scenario.buckets_per_user != 0)
    out.versions = out.configuration = out.ledger = out.model = out.tenants = out.serial = false;
  out.reactions = out.serial && rng.stream("reactions").chance(1, 4);
  out.keys = scenario.buckets_per_user == 0 && rng.stream("keys").chance(1, 4);
  out.appends = scenario.buckets_per_user == 0 && rng.stream("appends").chance(1, 4);
  out.races = out.need_buckets() && rng.stream("races").chance(1, 4);
  return out;
}

Scenario with_workloads(const Workloads& workloads, Theme theme, Scenario scenario) {
  const Scenario usual;
  const auto prefer = [&](uint32_t Scenario::*field, uint32_t value) {
    if (scenario.*field == usual.*field) scenario.*field = value;
  };
  if (needs_time(theme)) prefer(&Scenario::duration_ms, 20'000);
  if (!workloads.any()) return scenario;
  prefer(&Scenario::ops, 60);
  prefer(&Scenario::clients, 4);
  // A cluster that is mostly down opens no windows, and a range needs all its partitions.
  prefer(&Scenario::fault_every_ms, (workloads.serial ? 3 : 2) * usual.fault_every_ms);
  const uint32_t min = !workloads.serial ? 2 : workloads.many_shards ? 16 : 4;
  scenario.shards_min = std::clamp(min, scenario.shards_min, scenario.shards_max);
  scenario.shards_max =
      std::clamp(workloads.reactions ? 4u : 8u, scenario.shards_min, scenario.shards_max);
  scenario.nodes_max = std::clamp(4u, scenario.nodes_min, scenario.nodes_max);
  // With fewer nodes, few requests cross a link.
  if (workloads.reactions)
    scenario.nodes_min = std::clamp(3u, scenario.nodes_min, scenario.nodes_max);
  return scenario;
}

void add_workloads(Rng rng, const Workloads& workloads, const Scenario& scenario, Plan& plan) {
  if (workloads.bank) plan.transfers = draw_log(rng, 30, 80);
  if (workloads.versions) plan.revisions = draw_log(rng, 40, 120);
  if (workloads.configuration) plan.curator_steps = draw_log(rng, 40, 120);
  if (workloads.ledger)
    plan.ledger_steps = scenario.ledger_steps != 0 ? scenario.ledger_steps : draw_log(rng, 25, 60);
  if (workloads.model)
    plan.model_steps = scenario.model_steps != 0 ? scenario.model_steps : draw_log(rng, 60, 160);
  // Its clients have to wait for the last upgrade, which leaves them little time.
  if (workloads.serial && !workloads.reactions && rng.chance(1, 2)) plan.old_nodes = 0;
  // Mostly where there are transactions to list.
  const bool transactions =
      workloads.bank || workloads.ledger || workloads.model || workloads.serial;
  if (scenario.budget != 0 && scenario.ops != 0 && rng.chance(transactions ? 4 : 1, 8))
    plan.operator_steps = draw_log(rng, 15, 50);
  if (workloads.tenants)
    plan.tenant_steps = scenario.tenant_steps != 0 ? scenario.tenant_steps : draw_log(rng, 60, 160);
  if (workloads.serial)
    plan.serial_steps =
        scenario.serial_steps != 0 ? scenario.serial_steps : draw_log(rng, 100, 240);
  if (workloads.reactions) {
    // Scenes take the place of most other requests.
    if (scenario.serial_steps == 0) plan.serial_steps /= scenario.reactions != 0 ? 10 : 3;
    plan.reactions = scenario.reactions != 0 ? scenario.reactions : draw_log(rng, 12, 20);
  }
  if (workloads.keys)
    plan.key_steps = scenario.key_steps != 0 ? scenario.key_steps : draw_log(rng, 8, 16);
  if (workloads.appends)
    plan.appenders = scenario.appenders != 0 ? scenario.appenders : draw_log(rng, 2, 4);
  if (workloads.races) plan.races = scenario.races != 0 ? scenario.races : draw_log(rng, 10, 25);
}

void draw_holds(Rng rng, const Workloads& workloads, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "hold") || scenario.fault_every_ms == 0) return;
  const std::vector<Area> areas = areas_of(workloads);
  const uint64_t often = workloads.any() ? 2 : 1;
  // A fault at a few sites.
  if (rng.chance(often, 5)) {
    using Then = HoldRule::Then;
    constexpr std::array kThens = {Then::kCrash, Then::kPower, Then::kPartition, Then::kDepose};
    const Area area = rng.pick(areas);
    HoldRule rule = draw_rule(rng, {area.sites, area.max_percent / 3});
    rule.every_ms = draw_log(rng, 2000, 6000);
    rule.longest_ms = draw_log(rng, 1500, 4000);
    rule.then = rng.pick(kThens);
    plan.holds.push_back(rule);
  }
  // Long holds, during which other requests run from beginning to end, and timeouts expire.
  if (rng.chance(often + 2, 5)) {
    const Area area = rng.pick(areas);
    HoldRule rule = draw_rule(rng, area);
    rule.longest_ms = draw_log(rng, 100, 6000);
    rule.every_ms = rule.longest_ms * draw_log(rng, 1, 4);
    plan.holds.push_back(rule);
  }
  // Frequent short ones anywhere, which reorder fibers and let work pile up.
  if (rng.chance(1, 2)) {
    HoldRule rule = draw_rule(rng, {"*", 60});
    rule.longest_ms = draw_log(rng, 5, 100);
    rule.every_ms = rule.longest_ms * draw_log(rng, 2, 16);
    plan.holds.push_back(rule);
  }
}

}  // namespace drumlin::sim
