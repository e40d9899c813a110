#include "sim/plan/draw_uneven.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "sim/plan/draw_capacity.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/draw_membership.h"

namespace drumlin::sim {
namespace {

uint32_t whole_cluster(const Plan& plan) {
  return (1U << plan.nodes) - 1;
}

bool needs_names(const Fault& fault) {
  return fault.kind == FaultKind::kNameLost || fault.kind == FaultKind::kNameSlow ||
         fault.kind == FaultKind::kMove;
}

class UnevenDrawer {
 public:
  UnevenDrawer(const Rng& root, const Scenario& scenario, Plan& plan)
      : root_(root), rng_(root), scenario_(scenario), plan_(plan) {}

  void draw() {
    if (chooses("uneven", can_crowd_a_zone() ? 7 : 4, 8)) draw_setups();
    if (plan_.budget == 0) return;
    if (chooses("store_stall", 1, 6)) draw_store_faults(FaultKind::kStoreStall);
    if (chooses("store_error", 1, 8)) draw_store_faults(FaultKind::kStoreError);
    if (plan_.oracle != 0) return;
    const bool codes = plan_.has(FaultKind::kCoding);
    if (chooses("displace", codes ? 2 : 1, 4)) draw_displacement();
    if (chooses("readdress", plan_.joiners > 0 ? 8 : 1, 12)) draw_new_addresses();
    if (chooses("drives_full", 1, 4)) draw_full_drives();
    if (chooses("recreate", 2, 5)) draw_recreation();
    if (chooses("full_node", 3, 4)) draw_full_node();
    if (chooses("fill", plan_.nodes == 1 ? 12 : 1, 12)) draw_fill();
  }

 private:
  // Also switches to the word's own stream.
  bool chooses(std::string_view word, uint64_t times, uint64_t of) {
    rng_ = root_.stream(word);
    const std::string list = "," + scenario_.faults + ",";
    const bool is_first = list.find("," + std::string(word) + ",") < list.find(",crash,");
    const bool drawn = rng_.chance(times, of);
    return wants(scenario_, word) && (drawn || is_first);
  }
  uint32_t between(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.between(low, high));
  }
  uint32_t log(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.log_uniform(low, high));
  }
  // The clients are often done after four fifths of the time, and then no fault strikes.
  uint32_t moment(uint32_t from = 0) {
    const uint32_t last = plan_.duration_ms * 7 / 10;
    return between(std::min(from, last), last);
  }
  bool adopt(Plan changed) {
    const bool fair = uneven_within_budget(changed) && capacity_within_budget(changed) &&
                      (!changed.changes_members() || membership_within_budget(changed));
    if (fair) plan_ = std::move(changed);
    return fair;
  }
  Plan without_names() const {
    Plan out = plan_;
    if (scenario_.names != Scenario::kDrawn) return out;
    out.names = 0;
    std::erase_if(out.faults, needs_names);
    return out;
  }

  // Only then do slots that are spread over the nodes differ from those spread over the zones.
  bool can_crowd_a_zone() const { return plan_.nodes >= 5 && plan_.has(FaultKind::kCoding); }

  void draw_setups() {
    // Zones count only once the cluster has a registry.
    const bool has_zones =
        plan_.nodes >= 3 && (plan_.changes_members() || plan_.has(FaultKind::kCoding));
    if (!has_zones && plan_.drives == 0) return;
    if (has_zones) plan_.zones = std::min(plan_.nodes, rng_.chance(1, 4) ? 2 : between(3, 4));
    const bool has_one_large_zone = can_crowd_a_zone() && rng_.chance(2, 3);
    if (has_one_large_zone) plan_.zones = 3;
    for (uint32_t node = 1; node <= plan_.nodes; ++node) {
      NodeSetup setup = plan_.setup_of(node);
      // The first zone is mostly the largest.
      if (has_zones) setup.zone = rng_.chance(1, 2) ? 1 : between(2, plan_.zones);
      if (has_one_large_zone) setup.zone = std::min(node, plan_.zones);
      if (plan_.drives > 0 && rng_.chance(1, 2)) setup.drives = between(0, kMaxDrives);
      if (setup.drives > 0 && plan_.oracle == 0 && rng_.chance(1, 3)) setup.drive_kib = log(8, 256);
      plan_.setups.push_back(setup);
    }
    for (uint32_t zone = 1; zone <= plan_.zones && has_zones; ++zone) {
      if (std::ranges::count(plan_.setups, zone, &NodeSetup::zone) == 0)
        rng_.pick(plan_.setups).zone = zone;
    }
  }

  // The last node is the spare. With coding, it becomes one if it was a founder.
  void draw_displacement() {
    if (plan_.nodes < 2 || (plan_.joiners == 0 && !plan_.has(FaultKind::kCoding))) return;
    Plan changed = without_names();
    const uint32_t spare = plan_.nodes;
    if (plan_.joiners == 0) {
      if (plan_.nodes < 4) return;
      changed.joiners = 1;
      changed.core = whole_cluster(plan_);
      changed.old_nodes &= whole_cluster(plan_) >> 1;
    }
    std::erase_if(changed.faults, [spare](const Fault& f) {
      return (f.kind == FaultKind::kJoin && f.a == spare) || f.swaps_a_disk() ||
             f.kind == FaultKind::kImage;
    });
    const uint32_t at = moment(plan_.duration_ms / 4);
    const uint32_t node = between(1, spare - 1);
    insert(changed, {at, FaultKind::kDisplace, node, spare, log(1000, 9000)});
    adopt(std::move(changed));
  }

  void draw_new_addresses() {
    Plan changed = without_names();
    uint32_t from = 0;
    for (const Fault& fault : plan_.faults) {
      if (fault.kind == FaultKind::kJoin) from = fault.at_ms + 1500;
    }
    if (plan_.joiners > 0) std::erase_if(changed.faults, std::mem_fn(&Fault::swaps_a_disk));
    const uint32_t all = whole_cluster(plan_);
    const uint32_t nodes = rng_.chance(2, 3) ? all : between(1, all);
    const uint32_t at = moment(from);
    const uint32_t down_ms = log(20, 2000);
    insert(changed, {at, FaultKind::kReaddress, nodes, down_ms, rng_.chance(1, 3) ? 1 : 0});
    adopt(std::move(changed));
  }

  void draw_store_faults(FaultKind kind) {
    if (plan_.kv == KvEngine::kMemory) return;
    for (uint32_t left = between(1, 2); left > 0; --left) {
      Fault fault{moment(), kind, between(1, plan_.nodes), 0, between(0, 1)};
      if (kind == FaultKind::kStoreError) {
        fault.b = log(1, fault.c == 0 ? 50 : 2);
      } else {
        fault.b = rng_.chance(1, 2) ? between(6000, 9000) : log(50, 4000);
        fault.c = rng_.chance(3, 4) ? 1 : 0;
      }
      insert(plan_, fault);
    }
  }

  // A node with data drives, or 0 if no node has any.
  uint32_t node_with_drives() {
    const uint32_t first = between(0, plan_.nodes - 1);
    for (uint32_t i = 0; i < plan_.nodes; ++i) {
      const uint32_t node = 1 + (first + i) % plan_.nodes;
      if (plan_.setup_of(node).drives > 0) return node;
    }
    return 0;
  }

  void draw_full_drives() {
    const uint32_t node = node_with_drives();
    if (node != 0) insert(plan_, {moment(), FaultKind::kDrivesFull, node, log(1000, 8000)});
  }

  void draw_recreation() {
    // The checker of the limit on buckets does not know this one.
    const bool may_create = plan_.buckets_per_user == 0 || plan_.users > 0;
    if (plan_.nodes < 3 || !may_create || (plan_.old_nodes != 0 && rng_.chance(2, 3))) return;
    insert(plan_,
           {moment() / 3, FaultKind::kRecreate, between(1, plan_.founders()), between(0, 1)});
  }

  bool may_end_with_a_drill() const {
    return (plan_.comeback != 0 || plan_.core == whole_cluster(plan_)) && plan_.survivor == 0 &&
           plan_.damaged_bits == 0 && plan_.full_node == 0 && plan_.kv != KvEngine::kMemory;
  }

  // The drill takes the place of the last operations of the other clients.
  void keep_ops(size_t percent) { plan_.ops.resize((plan_.ops.size() * percent + 99) / 100); }

  void draw_full_node() {
    if (plan_.nodes < 3 || !may_end_with_a_drill()) return;
    if (plan_.dead_drives != 0 && rng_.chance(2, 3)) return;
    plan_.full_node = node_with_drives();
    if (plan_.full_node == 0) return;
    plan_.dead_drives = 0;
    keep_ops(90);
  }

  // Only a single node gets more log than its reserve, as each copy costs time. A node
  // that has refused writes needs 2 MiB beyond this reserve to accept them again.
  void draw_fill() {
    if (plan_.nodes == 1 && rng_.chance(1, 2)) plan_.damaged_bits = 0;  // the other way to end
    if (plan_.nodes > 4 || !may_end_with_a_drill()) return;
    plan_.dead_drives = 0;
    plan_.buckets_per_user = scenario_.buckets_per_user;  // the drill needs two more
    plan_.fill_kib = plan_.nodes == 1 ? between(18 << 10, 36 << 10) : between(3 << 10, 6 << 10);
    keep_ops(80);
  }

  const Rng& root_;
  Rng rng_;
  const Scenario& scenario_;
  Plan& plan_;
};

}  // namespace

void draw_uneven(const Rng& rng, const Scenario& scenario, Plan& plan) {
  if (scenario.fault_every_ms != 0) UnevenDrawer(rng, scenario, plan).draw();
  // Without a limit of buckets there are fewer temporary ones.
  for (Op& op : plan.ops) {
    if (op.bucket >= plan.buckets + plan.churn_buckets()) op.bucket -= plan.churn_buckets();
  }
}

// The operator of AddressFaults names one contact at each start, and never changes it for a node
// that runs. So that contact must stay, and keep its address.
bool uneven_within_budget(const Plan& plan) {
  const auto moves = std::ranges::count_if(plan.faults, [](const Fault& fault) {
    return fault.kind == FaultKind::kReaddress || fault.kind == FaultKind::kDisplace;
  });
  if (moves == 0) return true;
  if (plan.names != 0) return false;
  return plan.joiners == 0 || (moves == 1 && plan.core == whole_cluster(plan) &&
                               std::ranges::none_of(plan.faults, &Fault::swaps_a_disk));
}

}  // namespace drumlin::sim
