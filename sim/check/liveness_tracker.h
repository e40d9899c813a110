// LivenessTracker: tracks the active faults, and checks the service that the cluster must still
// provide during them (ServiceChecker).
//
// A node or link counts as healthy only some time after a fault, when the product's timeouts must
// have expired. Health depends only on the injected faults, never on what nodes report.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "sim/check/health.h"
#include "sim/check/service_checker.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class LivenessTracker {
 public:
  // Polls the cluster until the world ends.
  LivenessTracker(World& world, Cluster& cluster);

  // Records a fault that was just injected. Needed because polling misses instantaneous faults.
  void struck(const Fault& fault);
  void held(const Holds::Hold& hold);

  // The time from which every request must be served: the cluster has been free of faults for long
  // enough, or has converged since the last one. kNever if it is not free of faults now. That
  // requires each node to be either healthy and connected, or absent (dead, or cut off from clients
  // and nodes); a majority of each shard to be present; and no replica to have possibly lost
  // entries. After an upgrade all nodes must be up, because a shard accepts commands of the new
  // release only once all of its nodes have reported that they run it.
  Instant calm_since();
  // Nor is it calm while `endangered` says that a body may be unreadable without the absent nodes.
  void set_endangered(std::function<bool(Cluster::Nodes)> endangered) {
    endangered_ = std::move(endangered);
  }
  Cluster::Nodes away() const { return away_; }
  // Records that all present nodes know a leader of every shard and have applied all entries.
  void converged() { converged_at_ = world_.now(); }
  // From now on faults strike that the tracker cannot see, so no service is owed.
  void excuse_all();

 private:
  // A node's counters at the last poll.
  struct Past {
    uint64_t boots = 0;
    uint64_t disk_errors = 0;
    bool member = false;  // the others have admitted it since its first start
    Instant reached{};    // when a link to another node was last free of blocks
  };
  void watch();
  void look();
  void look(uint32_t node);
  void look(uint32_t one, uint32_t other);
  void look_for_refused_snapshots();
  void check_cut_off(uint32_t node);
  bool is_away(uint32_t node);
  void suffers(uint32_t one, uint32_t other, Duration time);

  World& world_;
  Cluster& cluster_;
  std::vector<Past> pasts_;
  Health health_;
  const ServiceChecker::Limits limits_;
  ServiceChecker checker_;
  std::function<bool(Cluster::Nodes)> endangered_ = [](Cluster::Nodes) { return false; };
  Cluster::Nodes away_ = 0;
  Instant wrong_at_{};    // last fault, or last time that a node came or went
  Instant held_until_{};  // the end of the last hold of a fiber
  Instant converged_at_{};
  uint64_t refusals_ = 0;  // of requests between nodes, at the last poll
};

}  // namespace drumlin::sim
