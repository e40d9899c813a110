#include "sim/plan/themes.h"

#include <algorithm>
#include <array>
#include <bit>
#include <set>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

class ThemeFaults {
 public:
  ThemeFaults(Rng rng, Plan& plan) : rng_(rng), plan_(plan) {}

  void absences() {
    const uint32_t victim = node();
    for (uint32_t at = between(500, 2000); at + 4000 < plan_.duration_ms;) {
      const uint32_t away = between(1500, 4000);
      const FaultKind cut = rng_.chance(1, 4) ? FaultKind::kOneWay : FaultKind::kPartition;
      rng_.chance(1, 2) ? isolate(at, 1u << (victim - 1), away, cut) : restart(at, victim, away);
      at += away + between(1000, 3000);
    }
    for (uint32_t shard = 0; shard < std::min(3u, plan_.shards); ++shard) {
      Aim aim;
      aim.when = Moment::kInstalled;
      aim.shard = shard;
      aim.every = between(1, 2);
      aim.times = 2;
      aim.kind = FaultKind::kPower;
      aim.b = static_cast<int64_t>(rng_.log_uniform(1, 16));
      aim.lasts_ms = between(100, 500);
      plan_.aims.push_back(aim);
    }
  }

  // Damage to a log is only found at a start, and the next start must still know of it.
  void starts() {
    const auto rot = std::find_if(plan_.faults.begin(), plan_.faults.end(),
                                  [](const Fault& fault) { return fault.kind == FaultKind::kRot; });
    const bool rots = rot != plan_.faults.end();
    uint32_t victim = rots ? rot->a : node();
    if (plan_.sync != LogSync::kAlways && plan_.weak() != 0) victim = plan_.weak();
    for (uint32_t at = between(1000, 3000); at < plan_.duration_ms; at += between(2000, 5000)) {
      if (rots) add(at, FaultKind::kRot, victim, between(0, 999'999), 1);
      const uint32_t away = between(100, 400);
      restart(at, victim, away);
      if (rng_.chance(1, 2)) restart(at + away + between(100, 400), victim, 100);
    }
  }

  // The node may start several times on the old copy before it meets the others, which may restart
  // too.
  void old_disk() {
    if (plan_.sync != LogSync::kAlways) return;
    // The only disk that loses data belongs to a node that the end phase does not need.
    const uint32_t victim = node();
    std::erase_if(plan_.faults, [](const Fault& fault) {
      return fault.kind == FaultKind::kRot || fault.kind == FaultKind::kImage ||
             fault.kind == FaultKind::kRollback || fault.kind == FaultKind::kReplace;
    });
    plan_.core = ((1u << plan_.nodes) - 1) & ~(1u << (victim - 1));
    plan_.comeback = plan_.early = 0;
    uint32_t at = between(5000, 8000);
    // Without elections and restarts since the copy, only the length of the log gives it away.
    const bool is_quiet = rng_.chance(1, 2);
    if (is_quiet)
      std::erase_if(plan_.faults, [at](const Fault& fault) { return fault.at_ms < at + 600; });
    add(is_quiet ? 1000 : 100, FaultKind::kImage, victim);
    if (!is_quiet && rng_.chance(3, 4)) restart(at - 3000, victim, 200);
    add(at, FaultKind::kRollback, victim, 500);
    isolate(at + 400, 1u << (victim - 1), 2500);
    for (uint32_t starts = between(0, 4); starts > 0; --starts) {
      at += 600;
      restart(at, rng_.chance(1, 2) ? victim : node(), 200);
    }
  }

  void little_space() {
    const uint32_t left = rng_.chance(1, 2) ? plan_.reserve_kib : plan_.reserve_kib / 2;
    const uint32_t at = between(0, plan_.duration_ms / 4);
    const uint32_t victim = node();
    add(at, FaultKind::kFull, victim, left + between(1, 32), plan_.duration_ms / 2);
  }

  // A single wrong clock is outvoted, so it has no effect while its node reaches the others.
  void wrong_clocks() {
    const uint32_t all = (1u << plan_.nodes) - 1;
    for (uint32_t at = between(1000, 3000); at + 4000 < plan_.duration_ms;) {
      const uint32_t nodes = rng_.chance(1, 2) ? all : between(1, all);
      // Clients are refused beyond 15 minutes of skew, so such a fault is kept short.
      const bool far = nodes == all && rng_.chance(1, 3);
      const int64_t minutes = far ? between(21, 120) : between(2, 8);
      const int64_t offset = minutes * (rng_.chance(2, 3) ? 60'000 : -60'000);
      const uint32_t lasts = far ? between(1000, 2000) : between(2000, 4000);
      // Or a node starts with the wrong time, which it then cannot compare with its earlier one.
      const bool starts = rng_.chance(1, 2);
      const uint32_t starter = static_cast<uint32_t>(std::countr_zero(nodes)) + 1;
      if (nodes != all) {
        const uint32_t cut_off = starts ? 1U << (node() - 1) : nodes;
        isolate(at, cut_off, 3000 + lasts);
        at += 3000;
      }
      if (starts) restart(at - 300, starter, 400);
      for (uint32_t n = 1; n <= plan_.nodes; ++n) {
        if (((nodes >> (n - 1)) & 1) == 0) continue;
        add(at, FaultKind::kClock, n, offset);
        add(at + lasts, FaultKind::kClock, n);
      }
      at += lasts + between(2000, 6000);
    }
  }

  // Other faults would soon take the node's leaderships, and hide that it keeps them.
  void half_dead_node() {
    constexpr uint32_t kFromMs = 3000;
    constexpr uint32_t kUntilMs = 14'000;
    if (plan_.nodes < 2) return;
    // Those at 0 set the cluster up.
    for (Fault& fault : plan_.faults)
      fault.at_ms += fault.at_ms == 0 ? 0 : kUntilMs;
    // One client works meanwhile, and the others wait for their faults.
    std::set<uint32_t> started = {0};
    for (Op& op : plan_.ops)
      op.think_ms += started.insert(op.client).second ? kUntilMs : 0;
    plan_.duration_ms += kUntilMs;
    plan_.aims.clear();
    add(kFromMs, FaultKind::kPartition, 1U << (between(1, plan_.founders()) - 1),
        kSmallPacketBytes);
    add(kUntilMs, FaultKind::kHeal);
  }

  // Other errors end within seconds, before a step counts or a date is corrected.
  void lasting_wrong_clocks() {
    const uint32_t at = between(1000, 3000);
    const uint32_t lasts = plan_.duration_ms - std::min(plan_.duration_ms, at + 4000);
    std::erase_if(plan_.faults, [](const Fault& fault) { return fault.kind == FaultKind::kClock; });
    const int64_t offset = int64_t{between(2, 8)} * (rng_.chance(1, 3) ? 60'000 : -60'000);
    for (uint32_t n = 1; n <= plan_.nodes; ++n) {
      add(at, FaultKind::kClock, n, offset);
      add(at + lasts, FaultKind::kClock, n);
    }
  }

 private:
  uint32_t between(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.between(low, high));
  }
  uint32_t node() { return between(1, plan_.nodes); }
  void add(uint32_t at, FaultKind kind, uint32_t a = 0, int64_t b = 0, int64_t c = 0) {
    insert(plan_, {std::min(at, plan_.duration_ms), kind, a, b, c});
  }
  void restart(uint32_t at, uint32_t victim, uint32_t away) {
    add(at, FaultKind::kPower, victim, between(1, 20));
    add(at + away, FaultKind::kRestart, victim);
  }
  void isolate(uint32_t at, uint32_t nodes, uint32_t away, FaultKind cut = FaultKind::kPartition) {
    add(at, cut, nodes);
    add(at + away, FaultKind::kHeal);
  }

  Rng rng_;
  Plan& plan_;
};

}  // namespace

Theme draw_theme(Rng rng, const Scenario& scenario) {
  constexpr std::array kThemes = {Theme::kSnapshots, Theme::kSnapshots, Theme::kRecovery,
                                  Theme::kRecovery,  Theme::kOldDisk,   Theme::kSpace,
                                  Theme::kClocks,    Theme::kBuckets,   Theme::kTransactions};
  constexpr std::array kLongThemes = {Theme::kLastingClocks, Theme::kHalfDead};
  if (!wants(scenario, "theme") || scenario.fault_every_ms == 0) return Theme::kNone;
  if (rng.chance(1, 2)) return rng.chance(1, 3) ? rng.pick(kLongThemes) : Theme::kNone;
  const Theme theme = rng.pick(kThemes);
  const bool needs_three = theme == Theme::kSnapshots || theme == Theme::kOldDisk;
  return needs_three && scenario.nodes_max < 3 ? Theme::kRecovery : theme;
}

Scenario with_theme(Theme theme, Scenario scenario) {
  const Scenario usual;
  const auto prefer = [&](uint32_t Scenario::*field, uint32_t value) {
    if (scenario.*field == usual.*field) scenario.*field = value;
  };
  const auto shards = [&](uint32_t min, uint32_t max) {
    scenario.shards_min = std::clamp(min, scenario.shards_min, scenario.shards_max);
    scenario.shards_max = std::clamp(max, scenario.shards_min, scenario.shards_max);
  };
  const auto few_nodes = [&] {
    scenario.nodes_min = std::max(3u, scenario.nodes_min);
    scenario.nodes_max = std::clamp(4u, scenario.nodes_min, scenario.nodes_max);
  };
  switch (theme) {
    case Theme::kOldDisk:
      few_nodes();
      break;
    case Theme::kSnapshots:
      few_nodes();
      prefer(&Scenario::buggify, 60);
      [[fallthrough]];
    case Theme::kRecovery:
      shards(1, 4);
      prefer(&Scenario::wal_segment_kib, 8);
      prefer(&Scenario::kv_flush_kib, 16);
      prefer(&Scenario::puts, 70);
      break;
    case Theme::kSpace:
      // RocksDB needs a reserve that is larger than all that a run writes.
      if (!scenario.kv) scenario.kv = KvEngine::kMemory;
      if (scenario.kv == KvEngine::kMemory) prefer(&Scenario::reserve_kib, 256);
      shards(1, 8);
      prefer(&Scenario::puts, 120);
      break;
    case Theme::kBuckets:
      shards(2, 6);
      prefer(&Scenario::bucket_churn, 30);
      prefer(&Scenario::listings, 15);
      prefer(&Scenario::buggify, 75);
      break;
    case Theme::kTransactions:
      shards(2, 6);
      prefer(&Scenario::buggify, 75);
      break;
    case Theme::kLastingClocks:
      prefer(&Scenario::duration_ms, 34'000);
      break;
    case Theme::kHalfDead:
    case Theme::kClocks:
    case Theme::kNone:
      break;
  }
  return scenario;
}

void draw_theme_faults(Rng rng, Theme theme, Plan& plan) {
  ThemeFaults faults(rng, plan);
  if (theme == Theme::kSnapshots) faults.absences();
  if (theme == Theme::kRecovery) faults.starts();
  if (theme == Theme::kOldDisk) faults.old_disk();
  if (theme == Theme::kSpace) faults.little_space();
  if (theme == Theme::kClocks) faults.wrong_clocks();
  if (theme == Theme::kLastingClocks) faults.lasting_wrong_clocks();
}

void draw_theme_prelude(Rng rng, Theme theme, Plan& plan) {
  if (theme == Theme::kHalfDead) ThemeFaults(rng, plan).half_dead_node();
}

}  // namespace drumlin::sim
