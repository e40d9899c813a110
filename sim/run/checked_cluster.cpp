#include "sim/run/checked_cluster.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "node/parts.h"
#include "sim/check/log_reuse_checker.h"
#include "sim/check/unequal_nodes.h"
#include "sim/plan/survival.h"

namespace drumlin::sim {
namespace {

// Both sites count their nodes from 1.
std::string prefix_of(uint32_t site) {
  return site == 0 ? "" : "site 1: ";
}

observe::LogSink log_of(uint32_t site, const observe::LogSink& log) {
  if (site == 0 || !log) return log;
  return [=](observe::Level level, std::string_view line) {
    log(level, prefix_of(site).append(line));
  };
}

}  // namespace

CheckedCluster::CheckedCluster(World& world, Plan plan, const Verdict& verdict,
                               const observe::LogSink& log, uint32_t site)
    : world_(world),
      plan_(std::move(plan)),
      verdict_(verdict, prefix_of(site)),
      cluster_(world, plan_, verdict_, log_of(site, log), site),
      states_(cluster_.replica_events(), cluster_.raft(),
              [&world](std::string_view probe) { world.chaos().reached(probe); }) {
  cluster_.set_calm_source([this] {
    const Instant since = faults_.liveness().calm_since();
    return Cluster::Calm{since, faults_.liveness().away()};
  });
  faults_.liveness().set_endangered(
      [this](Cluster::Nodes away) { return fragments_.endangered(away); });
  if (plan_.oracle != 0) supervise();
  if (plan_.has_hosts()) hosts_.emplace(world, plan_, cluster_);
  check_unequal_nodes(plan_, cluster_);
  check_log_reuse(plan_, cluster_);
}

Supervision& CheckedCluster::supervise() {
  Supervision& supervision = supervision_.emplace(world_, plan_, cluster_);
  faults_.intercept(std::bind_front(&Supervision::strike, &supervision));
  fragments_.on_removal(std::bind_front(&Supervision::before_removal, &supervision));
  faults_.liveness().set_endangered([this, &supervision](Cluster::Nodes away) {
    return supervision.hides_data() || (away != 0 && fragments_.endangered(away));
  });
  return supervision;
}

void CheckedCluster::held(const Holds::Hold& hold, HoldRule::Then then) {
  if (supervision_) supervision_->held(hold);
  faults_.held(hold, then);
}

// The nodes that have another disk, which no operator will let in.
Cluster::Nodes CheckedCluster::refused() const {
  Cluster::Nodes out = 0;
  for (const Fault& fault : plan_.faults) {
    const bool is_unattended =
        fault.kind == FaultKind::kReplace || fault.kind == FaultKind::kRollback;
    if (is_unattended && plan_.oracle == 0 && cluster_.raft().is_refused(NodeId(fault.a)))
      out |= 1U << (fault.a - 1);
  }
  return out;
}

Cluster::Nodes CheckedCluster::core() const {
  // An operator needs all other nodes to replace a disk.
  if (plan_.core != 0 && !plan_.has(FaultKind::kNewDisk)) return plan_.core & ~refused();
  // One more node may go only from a cluster that is certain to have three whole copies.
  if (plan_.nodes < 3 || plan_.oracle != 0 || plan_.has_hosts() || loses_data(plan_) ||
      plan_.changes_members()) {
    return cluster_.everybody() & ~refused();
  }
  return cluster_.everybody() & ~(1U << (world_.stream("spare").between(1, plan_.nodes) - 1));
}

void CheckedCluster::heal() {
  present_ = core();
  lacks_majority_ = !cluster_.holds_majorities(present_);
  if (lacks_majority_) stuck_from_ = world_.now();
  faults_.heal(present_);
}

void CheckedCluster::bring_back() {
  present_ = cluster_.everybody();
  faults_.bring_back();
}

bool CheckedCluster::is_present(NodeId node) const {
  return Cluster::holds(present_, static_cast<uint32_t>(node.value()));
}

// A founder takes part only after all others have answered it once. Faults that begin with the
// first start can prevent that until the end.
bool CheckedCluster::awaits_first_admission() {
  if (plan_.early == 0 || cluster_.raft().somebody_swapped()) return false;
  for (uint32_t number = 1; number <= plan_.founders(); ++number) {
    node::Node* const founder = is_present(NodeId(number)) ? cluster_.node(number) : nullptr;
    if (founder == nullptr || founder->parts().peer_disks == nullptr) continue;
    if (!founder->parts().peer_disks->admitted()) return true;
  }
  return false;
}

// If a disk may have forgotten something, the votes of all replicas are needed once, so the nodes
// outside the core return. A node with another disk never does; then no progress is required, as
// an operator must decide.
void CheckedCluster::watch_core() {
  if (world_.now() < next_look_) return;
  next_look_ = world_.now() + 100ms;
  look_for_witnesses();
  if (is_complete()) return;
  if (!cluster_.raft().needs_more(std::bind_front(&CheckedCluster::is_present, this)) &&
      !awaits_first_admission()) {
    return;
  }
  if (cluster_.raft().somebody_swapped()) {
    world_.chaos().reached("sim.core_cannot_be_completed");
    // Until then the remaining nodes continue, and are checked.
    stuck_from_ = std::min(stuck_from_, world_.now() + 5s);
    return;
  }
  world_.chaos().reached("sim.core_completed");
  bring_back();
}

// Two replicas that may both have lost entries recover only if there is a leader. An election may
// also need all voters, and a node with a damaged log may refuse to start.
void CheckedCluster::look_for_witnesses() {
  const auto can_vote = [this](NodeId id) {
    return !cluster_.refuses_to_start(static_cast<uint32_t>(id.value()));
  };
  if (!cluster_.raft().witnesses_lost() && !cluster_.raft().needs_damaged_voter(can_vote)) {
    witnesses_lost_since_ = kNever;
  } else if (witnesses_lost_since_ == kNever) {
    witnesses_lost_since_ = world_.now();
  } else if (world_.now() - witnesses_lost_since_ > 10s) {
    world_.chaos().reached("sim.witnesses_lost");
    stuck_from_ = std::min(stuck_from_, world_.now());
  }
}

bool CheckedCluster::move_awaits_absent_node() const {
  const auto awaits = [this](const placement::ShardRecord& shard) {
    return shard.moving && std::ranges::any_of(shard.target.all(), [&](NodeId id) {
             return !shard.voters.contains(id) && !is_present(id);
           });
  };
  return plan_.dead_after_ms == 0 && std::ranges::any_of(cluster_.registry().shards, awaits);
}

}  // namespace drumlin::sim
