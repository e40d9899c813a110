// OperatorWorkload: an operator who looks at random nodes while other clients work, and starts
// checks and compactions. Violations ("operator"):
//
//   transactions  the list lacks a transaction that was open all along, or describes it
//                 wrongly; a dead node is not named as silent, or a node is in a calm cluster
//   verify        the check skips shards, finds a contradiction, or finds damage on a sound disk
//   copies        a shard is not counted once, or has no leader in a calm cluster
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/api_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class OperatorWorkload final : public Workload {
 public:
  OperatorWorkload(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster) {}

  // Sends the plan's `operator_steps` requests, spread over its duration.
  void start() override;
  // Runs a check to its end on one node.
  void read_back() override;

 private:
  void spawn(void (OperatorWorkload::*body)(ApiClient&));
  void work(ApiClient& client);
  void verify_to_the_end(ApiClient& client);
  void require(bool holds, const std::string& what, const ApiClient::Answer& answer);
  std::set<std::string> open_transactions();
  std::set<std::string> dead_nodes();
  void list_transactions(ApiClient& client);
  ApiClient::Answer start_verification(ApiClient& client);
  bool check_verification(ApiClient& client);
  bool check_copies(ApiClient& client);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  uint32_t clients_ = 0;
};

}  // namespace drumlin::sim
