#include "sim/plan/draw_capacity.h"

#include <algorithm>
#include <array>
#include <bit>
#include <functional>
#include <utility>
#include <vector>

#include "sim/plan/draw_faults.h"
#include "sim/plan/draw_membership.h"

namespace drumlin::sim {
namespace {

uint32_t bit_of(uint32_t node) {
  return 1U << (node - 1);
}

uint32_t every_node(const Plan& plan) {
  return (1U << plan.nodes) - 1;
}

// The files are back after some seconds, so even a single node survives it.
bool hides_files(const Fault& fault) {
  return fault.kind == FaultKind::kDriveError || fault.kind == FaultKind::kUnmount ||
         fault.kind == FaultKind::kSwapDrives;
}

bool destroys_files(const Fault& fault) {
  return fault.kind == FaultKind::kDriveDies || fault.kind == FaultKind::kDriveRollback ||
         fault.kind == FaultKind::kRotFiles ||
         (fault.kind == FaultKind::kRemoveDrive && fault.c != 0) ||
         (fault.kind == FaultKind::kDriveStall && fault.c >= kLongStallMs);
}

uint32_t nodes_with(const Plan& plan, const std::function<bool(const Fault&)>& is_such) {
  uint32_t out = 0;
  for (const Fault& fault : plan.faults)
    out |= is_such(fault) ? bit_of(fault.a) : 0;
  return out;
}

uint32_t weak_nodes(const Plan& plan) {
  return plan.sync != LogSync::kAlways && plan.weak() != 0 ? bit_of(plan.weak()) : 0;
}

bool always_has_three_copies(const Plan& plan) {
  return plan.founders() >= 3 && std::ranges::none_of(plan.faults, [](const Fault& fault) {
           return fault.kind == FaultKind::kReplicas && fault.b == 1;
         });
}

class CapacityDrawer {
 public:
  CapacityDrawer(Rng rng, const Scenario& scenario, Plan& plan)
      : rng_(rng), scenario_(scenario), plan_(plan) {}

  void draw() {
    const bool codes = wants(scenario_, "coding") && plan_.nodes >= 3 &&
                       rng_.chance(plan_.survivor == 0 ? 7 : 3, 8);
    plan_.drives = codes && rng_.chance(1, 4) ? 0 : between(1, kMaxDrives);
    choose_sizes();
    if (codes) add_coding();
    if (codes && wants(scenario_, "membership") && rng_.chance(7, 8)) move_slots();
    choose_victim(codes);
    add_drive_faults();
    aim_at_steps(codes);
    const bool may_die = plan_.drives > 0 && plan_.nodes >= 3 && wants(scenario_, "drive_dies");
    if (may_die && rng_.chance(1, 2)) plan_.dead_drives = between(1, 6);
    add_late_losses();
  }

  void draw_without_faults() {
    const bool codes = wants(scenario_, "coding") && plan_.nodes >= 3 && rng_.chance(2, 3);
    plan_.drives = codes && rng_.chance(1, 8) ? 0 : log(1, 3);
    choose_sizes();
    if (codes) add_coding();
    aim_at_steps(codes);
  }

 private:
  uint32_t between(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.between(low, high));
  }
  uint32_t log(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.log_uniform(low, high));
  }
  void add(uint32_t at, FaultKind kind, uint32_t a, int64_t b = 0, int64_t c = 0) {
    insert(plan_, {std::min(at, plan_.duration_ms), kind, a, b, c});
  }

  void choose_sizes() {
    // Only this engine keeps whole copies in files.
    if (!scenario_.kv && rng_.chance(2, 3)) {
      plan_.kv = KvEngine::kSegment;
      plan_.compression = 0;
    }
    if (scenario_.inline_bytes == 0) plan_.inline_bytes = log(256, 2048);
    if (scenario_.chunk_bytes == 0) plan_.chunk_bytes = log(1024, 4096);
    for (Op& op : plan_.ops) {
      const bool puts =
          op.kind == OpKind::kPut || op.kind == OpKind::kPutAbsent || op.kind == OpKind::kPutMatch;
      if (puts && rng_.chance(1, 3))
        op.number = std::min(near_a_stripe(), scenario_.max_body_bytes);
    }
  }

  // A last stripe that is full, almost full, or so short that some cells are only padding.
  uint32_t near_a_stripe() {
    constexpr std::array<uint32_t, 6> kChunks = {1, 3, 4, 4, 5, 8};
    constexpr uint32_t kTagBytes = 16;
    const uint32_t chunks = rng_.pick(kChunks);
    const uint32_t tags = plan_.encrypted != 0 && rng_.chance(1, 2) ? chunks * kTagBytes : 0;
    return chunks * plan_.chunk_bytes - tags + between(0, 18) - 9;
  }

  void add_coding() {
    plan_.coding_age_ms = rng_.chance(1, 4) ? 1 : log(100, 3000);
    // With rare comparisons, only the holders' own reports lead to repairs.
    plan_.fragment_check_ms = rng_.chance(1, 3) ? Plan().fragment_check_ms : log(3000, 15'000);
    plan_.coding_kib = rng_.chance(1, 3) ? log(128, 2048) : 0;
    int64_t scheme =
        plan_.nodes >= 4 && rng_.chance(1, 3) ? scheme_for_four() : 4;  // its data cells
    uint32_t at = rng_.chance(2, 3) ? 0 : between(0, plan_.duration_ms / 2);
    add_coding(at, scheme);
    for (uint32_t changes = rng_.chance(1, 2) ? 0 : between(1, 3); changes > 0; --changes) {
      at += between(1000, std::max(1000U, plan_.duration_ms / 2));
      scheme = other_scheme(scheme);
      add_coding(at, scheme);
    }
  }

  // Each draw has a statement, because compilers evaluate arguments in different orders.
  void add_coding(uint32_t at, int64_t scheme) {
    const uint32_t at_once = between(0, 1);
    add(at, FaultKind::kCoding, between(1, plan_.nodes), scheme, at_once);
  }

  int64_t other_scheme(int64_t data) {
    if (data != 0 && rng_.chance(1, plan_.nodes >= 4 ? 4 : 2)) return 0;
    return plan_.nodes >= 4 && data != scheme_for_four() ? scheme_for_four() : 4;
  }

  // 2+2 and 8+3 need four nodes.
  int64_t scheme_for_four() const { return plan_.seed % 2 == 0 ? 2 : 8; }

  // A join or a drain, late enough to move fragments. Only if the other faults allow it.
  void move_slots() {
    if (plan_.nodes < 4 || plan_.changes_members()) return;
    Plan changed = plan_;
    changed.core = every_node(plan_);
    const uint32_t node = between(1, plan_.nodes);
    const uint32_t at = between(plan_.duration_ms / 4, plan_.duration_ms * 2 / 3);
    const uint32_t way = between(0, 2);
    if (way == 0) {
      changed.joiners = 1;
      changed.old_nodes &= ~bit_of(plan_.nodes);
      insert(changed, {at, FaultKind::kJoin, plan_.nodes});
    } else {
      insert(changed, {at, FaultKind::kDrain, node, way == 1 ? 1 : 0});
    }
    if (way == 2)
      insert(changed, {std::min(at + log(300, 4000), plan_.duration_ms), FaultKind::kResume, node});
    if (membership_within_budget(changed)) plan_ = std::move(changed);
  }

  // The only node that may lose files. A node that stays away, or whose system drive loses data,
  // uses up the same allowance.
  void choose_victim(bool codes) {
    const uint32_t all = every_node(plan_);
    const uint32_t damaged = nodes_with(plan_, &Fault::damages_system_drive);
    const uint32_t away = all & ~plan_.core;
    const uint32_t chosen = damaged | weak_nodes(plan_);
    if (codes && away != 0)
      plan_.core = all & ~((damaged & away) != 0 ? damaged : std::bit_floor(away));
    const bool may_lose = always_has_three_copies(plan_) && plan_.survivor == 0;
    if (!(may_lose || plan_.nodes == 1) || rng_.chance(1, 8)) return;
    // The drill could not tell what salvage owes.
    if (plan_.damaged_bits != 0) return;
    // Otherwise the node that stays away is replaced, which the plan is to test.
    if (plan_.changes_members() && away != 0) return;
    victim_ = chosen != 0 ? static_cast<uint32_t>(std::bit_width(chosen)) : between(1, plan_.nodes);
    if ((damaged & away) == 0) plan_.core = all;
  }

  void add_drive_faults() {
    constexpr std::array kKinds = {FaultKind::kDriveDies,   FaultKind::kDriveError,
                                   FaultKind::kDriveStall,  FaultKind::kDriveFull,
                                   FaultKind::kUnmount,     FaultKind::kSwapDrives,
                                   FaultKind::kRotFiles,    FaultKind::kAddDrive,
                                   FaultKind::kRemoveDrive, FaultKind::kDriveRollback};
    std::vector<FaultKind> kinds;
    for (const FaultKind kind : kKinds) {
      if (wants(scenario_, word_of(kind)) && rng_.chance(2, 3)) kinds.push_back(kind);
    }
    if (kinds.empty()) return;
    for (uint32_t left = between(1, 10); left > 0; --left) {
      const uint32_t at = between(plan_.duration_ms / 10, plan_.duration_ms * 9 / 10);
      add_drive_fault(at, rng_.pick(kinds));
    }
  }

  // Early faults mostly meet empty drives.
  void add_late_losses() {
    for (const FaultKind kind :
         {FaultKind::kRotFiles, FaultKind::kDriveDies, FaultKind::kSwapDrives}) {
      if (wants(scenario_, word_of(kind)) && rng_.chance(2, 3))
        add_drive_fault(between(plan_.duration_ms / 2, plan_.duration_ms * 9 / 10), kind);
    }
  }

  void add_drive_fault(uint32_t at, FaultKind kind) {
    Fault fault{at, kind, between(1, plan_.nodes), between(1, std::max(1U, plan_.drives)),
                rng_.chance(1, 3) ? between(6000, 10'000) : log(100, 3000)};
    if (kind == FaultKind::kDriveDies && rng_.chance(1, 3)) fault.c = 0;
    if (kind == FaultKind::kDriveError) fault = {at, kind, fault.a, fault.b, log(1, 20), at % 3};
    if (kind == FaultKind::kDriveStall && rng_.chance(1, 6)) fault.c = between(33'000, 38'000);
    if (kind == FaultKind::kRemoveDrive) fault.c = rng_.chance(1, 3) ? 1 : 0;
    if (kind == FaultKind::kAddDrive) fault = {at, kind, fault.a, between(1, kMaxDrives), 0};
    if (kind == FaultKind::kRotFiles) fault = {at, kind, fault.a, between(0, 999'999), log(1, 20)};
    if (hides_files(fault) || destroys_files(fault)) {
      if (victim_ == 0 || (plan_.nodes == 1 && destroys_files(fault))) return;
      fault.a = victim_;
    }
    insert(plan_, fault);
    // More damage while the drive's files are being restored.
    if (kind == FaultKind::kDriveDies && wants(scenario_, "rot_files") && rng_.chance(1, 2)) {
      const uint32_t bits = log(1, 20);
      const uint32_t place = between(0, 999'999);
      add(at + between(500, 2500), FaultKind::kRotFiles, victim_, place, bits);
    }
    if (plan_.has(FaultKind::kRotFiles)) plan_.scrub_kib = Plan().scrub_kib;
  }

  void aim_at_steps(bool codes) {
    constexpr std::array kKinds = {FaultKind::kPartition, FaultKind::kOneWay, FaultKind::kCrash,
                                   FaultKind::kPower,     FaultKind::kPower,  FaultKind::kPause};
    if (codes && wants(scenario_, "aim") && rng_.chance(1, 3)) {
      Aim aim;
      aim.when = Moment::kCoding;
      aim.every = between(1, 7);
      aim.times = between(1, 4);
      aim.after_ms = rng_.chance(1, 2) ? 0 : log(1, 100);
      aim.kind = rng_.pick(kKinds);
      const bool dies = aim.kind == FaultKind::kCrash || aim.kind == FaultKind::kPower;
      aim.b = dies ? log(1, 40) : 0;
      aim.lasts_ms = log(200, 2000);
      plan_.aims.push_back(aim);
    }
    if (!wants(scenario_, "hold") || !rng_.chance(1, 3)) return;
    using Then = HoldRule::Then;
    constexpr std::array kThens = {Then::kNothing, Then::kNothing, Then::kCrash, Then::kPower,
                                   Then::kPartition};
    HoldRule rule;
    rule.sites = codes && rng_.chance(3, 4) ? "replica/coding/" : "drives/";
    rule.percent = between(25, 100);
    rule.salt = between(0, 999'999);
    rule.longest_ms = log(300, 3000);
    rule.every_ms = between(3000, 8000);
    rule.then = rng_.pick(kThens);
    plan_.holds.insert(plan_.holds.begin(), rule);
  }

  Rng rng_;
  const Scenario& scenario_;
  Plan& plan_;
  uint32_t victim_ = 0;  // 0: none
};

}  // namespace

void draw_capacity(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "capacity") || scenario.fault_every_ms == 0) return;
  if (plan.budget == 0 || plan.kv == KvEngine::kMemory) return;
  if (!rng.chance(1, 2) && !scenario.faults.starts_with("capacity")) return;
  CapacityDrawer(rng, scenario, plan).draw();
}

void draw_drives_and_coding(Rng rng, const Scenario& scenario, Plan& plan) {
  CapacityDrawer(rng, scenario, plan).draw_without_faults();
}

bool loses_files(const Plan& plan) {
  return (nodes_with(plan, destroys_files) | nodes_with(plan, hides_files)) != 0;
}

bool capacity_within_budget(const Plan& plan) {
  if (!plan.uses_capacity()) return true;
  if (plan.kv == KvEngine::kMemory) return false;
  const bool codes = plan.has(FaultKind::kCoding);
  const uint32_t destroyed = nodes_with(plan, destroys_files);
  uint32_t victims = destroyed | nodes_with(plan, hides_files);
  if (victims != 0 && plan.damaged_bits != 0) return false;
  if (plan.nodes == 1) return destroyed == 0;
  if (victims == 0 && !codes) return true;
  if (victims != 0 && (plan.survivor != 0 || !always_has_three_copies(plan))) return false;
  if (victims != 0) victims |= weak_nodes(plan);
  victims |= nodes_with(plan, &Fault::damages_system_drive);
  if (plan.core == 0) return victims == 0;
  const uint32_t away = every_node(plan) & ~plan.core;
  // Whole copies are on a majority, of which the core has one node.
  if (!codes && std::has_single_bit(victims) && (victims & away) != 0) return true;
  return std::popcount(victims | away) <= 1;
}

}  // namespace drumlin::sim
