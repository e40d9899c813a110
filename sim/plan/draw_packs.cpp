#include "sim/plan/draw_packs.h"

#include <algorithm>
#include <array>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

// Each draw has a statement, because compilers evaluate arguments in different orders.
class PackDrawer {
 public:
  PackDrawer(Rng rng, Plan& plan, uint32_t duration_ms)
      : rng_(rng), plan_(plan), duration_ms_(duration_ms) {}

  void draw_sizes() {
    plan_.pack_from_bytes = rng_.chance(1, 2) ? 1 : log(2, 256);
    plan_.pack_bodies = between(2, 8);
    if (!plan_.has(FaultKind::kCoding)) plan_.coding_age_ms = rng_.chance(1, 2) ? 1 : log(50, 2000);
  }

  // The drill then turns packing on for the first time, and so meets the scan.
  void keep_off() { add(0, /*on=*/false, 0); }

  void draw_commands() {
    // A late start leaves bodies for the scan.
    uint32_t at = rng_.chance(1, 2) ? 0 : between(0, duration_ms_ / 2);
    add(at, /*on=*/true, between(0, 1));
    for (uint32_t left = between(0, 5); left > 0; --left) {
      at = std::min(duration_ms_, at + between(200, std::max(200U, duration_ms_ / 4)));
      const bool on = !rng_.chance(1, 8);
      add(at, on, between(0, 2));
    }
  }

  // Only the kinds of fault that the plan's own aims have are known to suit it.
  void draw_aim() {
    if (plan_.aims.empty() || !rng_.chance(1, 2)) return;
    Aim aim = rng_.pick(plan_.aims);
    aim.when = Moment::kPacking;
    aim.every = between(1, 7);
    aim.times = between(1, 3);
    plan_.aims.push_back(aim);
  }

  // Deletes, elections and repacking then fall between a choice of bodies and its command, and
  // between the passes of a query.
  void draw_hold(Plan& shared) {
    if (!rng_.chance(1, 2)) return;
    HoldRule rule;
    rule.sites = "replica/packs/";
    rule.percent = between(25, 100);
    rule.salt = between(0, 999'999);
    rule.longest_ms = log(100, 2000);
    rule.every_ms = between(500, 4000);
    shared.holds.insert(shared.holds.begin(), rule);
  }

 private:
  uint32_t between(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.between(low, high));
  }
  uint32_t log(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.log_uniform(low, high));
  }
  void add(uint32_t at, bool on, uint32_t request) {
    insert(plan_, {at, FaultKind::kPacking, between(1, plan_.nodes), on ? 1 : 0, request});
  }

  Rng rng_;
  Plan& plan_;
  const uint32_t duration_ms_;
};

bool has_room_for_pack_drill(const Plan& plan) {
  constexpr uint32_t kLargestDrawnMinimum = 256;
  return !plan.has_site_clients() && plan.history.empty() &&
         plan.inline_bytes >= kLargestDrawnMinimum &&
         plan.older_levels + plan.buckets_per_user + plan.dead_drives + plan.survivor == 0;
}

}  // namespace

void draw_packs(Rng rng, const Scenario& scenario, Plan& plan, Plan& shared) {
  if (!wants(scenario, "packing") || scenario.fault_every_ms == 0 || plan.budget == 0) return;
  if (!plan.has_copies_in_files()) return;
  const bool packs = rng.chance(2, 3) || scenario.faults.starts_with("packing");
  Rng drill = rng.stream("drill");
  const bool has_drill = &plan == &shared && has_room_for_pack_drill(plan) &&
                         (plan.lost_objects != 0 || drill.chance(packs ? 2 : 1, 3));
  if (!packs && !has_drill) return;
  if (has_drill) plan.pack_drill = drill.chance(1, 3) ? 2 : 1;
  PackDrawer drawer(rng, plan, shared.duration_ms);
  drawer.draw_sizes();
  if (!packs) return drawer.keep_off();
  drawer.draw_commands();
  drawer.draw_aim();
  if (wants(scenario, "hold")) drawer.draw_hold(shared);
}

bool suits_pack_drill(const Plan& plan) {
  return has_room_for_pack_drill(plan) && plan.has(FaultKind::kPacking) &&
         plan.has_copies_in_files() && plan.pack_from_bytes <= plan.inline_bytes;
}

}  // namespace drumlin::sim
