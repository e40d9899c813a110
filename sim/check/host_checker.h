// HostChecker: judges where the replicas and slots lie when nodes share hosts. It takes the hosts
// from the plan and the members from the logs, so it does not trust the registry.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "node/health/condition.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// Whether the condition rightly asks for a machine that the plan does not have.
bool needs_another_host(const Cluster& cluster, const node::health::Condition& condition);

class HostChecker {
 public:
  // Watches the cluster, and adds a condition to its convergence. REQUIRES: the plan has hosts.
  HostChecker(World& world, const Plan& plan, Cluster& cluster);

  // The nodes of a host without which the converged cluster must serve everything. 0: it has too
  // few hosts or copies to promise that.
  Cluster::Nodes expendable_host() const;
  // Sets the clocks of the largest host wrong for good, which must not change the cluster's time.
  // Runs the world for some seconds. REQUIRES: the cluster has converged.
  void check_clocks();

 private:
  struct Seen {
    raft::Nodes voters;
    raft::Nodes before_move;  // the former voters, until the registry has the move as finished
  };
  uint32_t host_of(uint64_t node) const;
  // The nodes of each host that has any of these.
  std::map<uint32_t, Cluster::Nodes> by_host(const raft::Nodes& nodes) const;
  size_t sharing_hosts(const raft::Nodes& nodes) const;
  void watch();
  void check_voters(uint32_t shard);
  std::string unsettled() const;
  std::string wrong_copies() const;
  std::string crowded_slots(uint32_t shard) const;

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  bool knows_hosts_ = false;  // the planner has had them, and has finished what it began before
  bool has_seen_all_hosts_ = false;
  // The most copies that were asked for while each founder could still pass for a host of its own.
  uint32_t factor_before_hosts_ = 3;
  std::map<uint32_t, Seen> seen_;  // by shard
};

}  // namespace drumlin::sim
