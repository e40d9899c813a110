#include "sim/plan/draw_history.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kHistoryPercent = 10;
// Of these. Before named disks, recovery depends on far more cases.
constexpr uint32_t kOlderHistoryPercent = 50;
constexpr uint32_t kLastHistoryNode = 12;

// A history is a few incidents. In each, disks are lost and the operator reacts. The rest aims at
// knowledge that only some nodes have: a node misses what happens before the loss, new nodes take
// the place of those that have seen it, and the oldest members are away when it matters.
//
// The drawer assumes that all commands succeed. If one does not, later steps may have no effect.
class HistoryDrawer {
 public:
  HistoryDrawer(Rng rng, const Scenario& scenario, Plan& plan)
      : rng_(rng), scenario_(scenario), plan_(plan) {
    while (last_ < plan.nodes)
      members_.push_back(++last_);
  }

  void draw() {
    if (focus_ == Focus::kLag) {
      fit_sizes_to_lag();
      add("throttle", {static_cast<uint32_t>(rng_.between(12, 24))});
      restart(members_);
    }
    // With three nodes, every shard needs the one that lags as soon as another is lost.
    const size_t size = favours(Focus::kLag, 1, 2) ? 3 : rng_.between(2, 5);
    if (size > members_.size()) join(size - members_.size());
    for (uint64_t incidents = rng_.between(1, 3); incidents > 0; --incidents) {
      add(favours(Focus::kLag, 2, 3) ? "settle" : "wait 1000");
      if (rng_.chance(1, 4)) change_members();
      maybe_upgrade();
      incident();
    }
  }

 private:
  using Numbers = std::vector<uint32_t>;
  // Faults need several choices to agree, which independent draws would make rare.
  enum class Focus : uint8_t {
    kLag,          // the next fault strikes while replicas still catch up
    kTurnover,     // the members change while disks are missing
    kOldMachines,  // the cluster goes on without several machines, which return
  };

  uint32_t log_uniform(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.log_uniform(low, high));
  }
  // Mostly true in a history with that focus, and else with the given probability.
  bool favours(Focus focus, uint64_t numerator, uint64_t denominator) {
    return (focus_ == focus && rng_.chance(3, 4)) || rng_.chance(numerator, denominator);
  }
  void add(std::string_view word) { plan_.history.emplace_back(word); }
  void add(std::string_view word, const Numbers& numbers) {
    if (!numbers.empty()) add(fmt::format("{} {}", word, fmt::join(numbers, " ")));
  }
  void pause() { add("wait", {log_uniform(20, 4000)}); }
  // Long enough for an election and some requests.
  void let_work() { add("wait", {log_uniform(3000, 7000)}); }

  // Only entries that have left the cache are throttled, and only whole messages. Mostly the log
  // has the bodies, and is kept, as a snapshot of a few keys is soon sent.
  void fit_sizes_to_lag() {
    if (scenario_.log_cache_kib == 0) plan_.log_cache_kib = std::min(plan_.log_cache_kib, 32U);
    if (scenario_.append_kib == 0) plan_.append_kib = std::min(plan_.append_kib, 32U);
    if (!rng_.chance(3, 4)) return;
    if (scenario_.inline_bytes == 0) plan_.inline_bytes = Plan().inline_bytes;
    if (scenario_.wal_segment_kib == 0) plan_.wal_segment_kib = Plan().wal_segment_kib;
  }

  // Old members have seen the most, and founders may be treated differently.
  uint32_t pick_member(uint32_t except = 0) {
    Numbers choice = members_;
    if (choice.size() > 1) std::erase(choice, except);
    return favours(Focus::kLag, 1, 3) ? choice.front() : rng_.pick(choice);
  }

  void take_down(const Numbers& nodes) {
    constexpr std::array<std::string_view, 4> kWays = {"stop", "kill", "kill", "power"};
    add(rng_.pick(kWays), nodes);
  }
  void restart(const Numbers& nodes) {
    take_down(nodes);
    add("start", nodes);
  }
  void begin_absence(const Numbers& nodes) {
    rng_.chance(1, 3) ? add("cut", nodes) : take_down(nodes);
  }
  void end_absence(const Numbers& nodes) {
    add("heal");
    add("start", nodes);
  }

  // A fault that overlaps the next steps.
  void maybe_disturb() {
    if (!rng_.chance(1, 5)) return;
    const uint32_t node = rng_.pick(members_);
    const uint64_t roll = rng_.below(6);
    if (roll < 2) add("crash", {node, log_uniform(1, 300)});
    if (roll == 2) add("slow", {node, log_uniform(16, 256)});
    if (roll == 3) restart({node});
    if (roll == 4) begin_absence({node});
    if (roll == 5) add("return", {static_cast<uint32_t>(rng_.between(1, last_))});
  }

  // Node by node, and not always to the end.
  void maybe_upgrade() {
    if (plan_.older_levels == 0 || !upgrades_.chance(1, 6)) return;
    add("upgrade");
    for (const uint32_t node : members_) {
      if (upgrades_.chance(1, 8)) continue;
      add("stop", {node});
      add("start", {node});
      add("await", {node});
    }
  }

  void join(size_t count) {
    for (; count > 0 && last_ < kLastHistoryNode; --count) {
      members_.push_back(++last_);
      add("join", {last_});
      rng_.chance(7, 8) ? add("await", {last_}) : pause();
    }
  }

  void exchange(const Numbers& nodes) {
    join(nodes.size() + rng_.below(2));
    for (const uint32_t node : nodes) {
      if (members_.size() > 1) std::erase(members_, node);
    }
    add("remove", nodes);
  }

  void change_members() {
    const uint64_t roll = rng_.below(5);
    if (roll == 0) join(1);
    if (roll == 1) exchange({pick_member()});
    if (roll == 2) add("drain", {pick_member()});
    if (roll > 2) add("replicas", {static_cast<uint32_t>(1 + (2 * rng_.below(3)))});
    pause();
  }

  void incident() {
    if (members_.size() < 2) join(2);
    Numbers lost;
    do {
      lose_one(lost);
    } while (members_.size() > 1 && favours(Focus::kOldMachines, 1, 4));
    if (members_.size() <= 3 && members_.size() > lost.size() && favours(Focus::kTurnover, 1, 10))
      exchange(Numbers(members_));
    maybe_disturb();
    if (favours(Focus::kTurnover, 1, 5)) {
      add("empty", lost);
      let_work();
    }
    recover(lost);
    if (favours(Focus::kLag, 1, 2)) {
      const Numbers absent = {pick_member(members_.back())};
      begin_absence(absent);
      let_work();
      end_absence(absent);
    }
    if (favours(Focus::kOldMachines, 1, 4)) bring_back(lost);
    pause();
  }

  void lose_one(Numbers& lost) {
    const uint32_t victim = pick_member();
    const bool unseen = members_.size() > 2 && favours(Focus::kLag, 2, 3);
    const Numbers absent = {members_.back() != victim ? members_.back() : pick_member(victim)};
    if (unseen) {
      begin_absence(absent);
      if (rng_.chance(1, 2)) restart({victim});
      let_work();
      if (focus_ == Focus::kLag || rng_.chance(1, 4))
        add("write", {log_uniform(32, 63), log_uniform(12, 20)});
      if (rng_.chance(1, 6)) change_members();
    }
    maybe_disturb();
    bool is_cut_off = false;
    if (!unseen && rng_.chance(1, 6)) {
      add("cut", {victim});  // it only seems to be lost
    } else {
      // Its last start is one that no other node has seen.
      if (rng_.chance(1, 4)) {
        add("cut", {victim});
        restart({victim});
        let_work();
        is_cut_off = true;
      }
      // Unless its connections are closed, the others need half a minute to call it silent.
      if (favours(Focus::kLag, 2, 3)) add("kill", {victim});
      add("lose", {victim});
    }
    lost.push_back(victim);
    if (members_.size() > 1) std::erase(members_, victim);
    if (unseen) end_absence(absent);
    if (is_cut_off && !unseen) add("heal");
    favours(Focus::kLag, 1, 2) ? pause() : let_work();
  }

  void recover(const Numbers& lost) {
    const uint64_t roll = rng_.below(10);
    if (roll == 0 && members_.size() > lost.size()) return exchange(lost);
    if (roll != 1) add("replace", lost);
    maybe_upgrade();
    maybe_disturb();
    if (roll != 1 && favours(Focus::kOldMachines, 1, 5)) {
      join(lost.size());
      let_work();
      if (rng_.chance(1, 3)) add("remove", lost);
      return;
    }
    add(roll == 1 ? "return" : "empty", lost);
    for (const uint32_t node : lost) {
      std::erase(members_, node);
      members_.push_back(node);
    }
    maybe_disturb();
    favours(Focus::kLag, 2, 3) ? add("await", lost) : pause();
  }

  // The first member that refuses an old machine stops it for good, so some or all are away.
  void bring_back(const Numbers& old) {
    Numbers others = members_;
    std::erase_if(others, [&](uint32_t node) { return std::ranges::count(old, node) > 0; });
    if (others.empty()) return;
    if (rng_.chance(3, 4)) take_down(rng_.chance(2, 3) ? others : Numbers{others.front()});
    add("return", old);
    let_work();
    for (uint64_t restarts = rng_.below(2 * old.size()); restarts > 0; --restarts) {
      restart(old);
      let_work();
    }
    end_absence({others.begin() + 1, others.end()});
    let_work();
    add("start", {others.front()});
    pause();
    if (rng_.chance(2, 3)) add("dismiss", old);
  }

  Rng rng_;
  const Scenario& scenario_;
  Plan& plan_;
  Rng upgrades_ = rng_.stream("upgrades");
  const Focus focus_ = static_cast<Focus>(rng_.below(3));
  Numbers members_;  // the oldest disk first; never empty
  uint32_t last_ = 0;
};

}  // namespace

bool choose_history(Rng rng, Scenario& scenario) {
  const Scenario usual;
  // A scenario that asks for an oracle or a workload must get it.
  const bool is_general =
      wants(scenario, "lost_disks") && scenario.oracle == Scenario::kDrawn &&
      std::max({scenario.ledger_steps, scenario.model_steps, scenario.tenant_steps,
                scenario.serial_steps, scenario.reactions, scenario.key_steps, scenario.appenders,
                scenario.races}) == 0;
  const uint32_t usual_percent = is_general ? kHistoryPercent : 0;
  const bool suits = scenario.budget != 0 && scenario.fault_every_ms != 0 && scenario.ops != 0 &&
                     scenario.kv != KvEngine::kMemory && scenario.buckets_per_user == 0 &&
                     scenario.sync.value_or(LogSync::kAlways) == LogSync::kAlways;
  const bool is_drawn = scenario.histories == Scenario::kDrawn;
  if (!suits || rng.below(100) >= (is_drawn ? usual_percent : scenario.histories)) return false;
  std::string faults;
  for (const char* family : {"crash", "power", "partition", "name_lost", "name_slow"}) {
    if (wants(scenario, family)) faults += fmt::format("{},", family);
  }
  scenario.faults = std::move(faults);
  constexpr std::array<uint32_t, 12> kFounders = {1, 1, 1, 1, 2, 2, 3, 3, 3, 3, 4, 5};
  scenario.nodes_min = scenario.nodes_max =
      std::clamp(rng.pick(kFounders), scenario.nodes_min, scenario.nodes_max);
  scenario.shards_min = std::clamp(2U, scenario.shards_min, scenario.shards_max);
  scenario.shards_max = std::clamp(4U, scenario.shards_min, scenario.shards_max);
  scenario.sync = LogSync::kAlways;
  scenario.oracle = 0;
  if (is_drawn && scenario.older_levels == usual.older_levels)
    scenario.older_levels = kOlderHistoryPercent;
  scenario.buckets_per_user = 100;  // the clients of the history need one more
  if (scenario.ops == usual.ops) scenario.ops = 32;
  if (scenario.duration_ms == usual.duration_ms) scenario.duration_ms = 3000;
  return true;
}

void draw_history(Rng rng, const Scenario& scenario, Plan& plan) {
  plan.core = (1U << plan.nodes) - 1;
  plan.comeback = 1;
  plan.early = plan.operator_steps = 0;
  if (rng.chance(1, 5)) plan.dead_after_ms = static_cast<uint32_t>(rng.between(8000, 30'000));
  HistoryDrawer(rng.stream("steps"), scenario, plan).draw();
}

bool suits_history(const Plan& plan) {
  return plan.budget != 0 && plan.comeback != 0 && plan.sync == LogSync::kAlways &&
         plan.kv != KvEngine::kMemory && plan.oracle + plan.final_repair + plan.old_nodes == 0 &&
         plan.survivor + plan.damaged_bits == 0 && !plan.changes_members() &&
         !plan.uses_capacity() && std::ranges::none_of(plan.faults, &Fault::damages_system_drive);
}

}  // namespace drumlin::sim
