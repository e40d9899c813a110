// MembershipFaults: the faults of a plan that are an operator's commands to grow and shrink the
// cluster. They go through the API, and are repeated while their outcome is unknown.
//
// Every node that is no founder joins, at the latest when the other faults end. The other commands
// may be refused, or given up. Violation ("membership"): an answer that the API does not describe.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/api_client.h"

namespace drumlin::sim {

class MembershipFaults {
 public:
  MembershipFaults(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster) {}

  // False if the fault is of another kind.
  bool strike(const Fault& fault);
  // The remaining nodes join.
  void end();
  // Whether no command is in progress.
  bool done() const { return busy_ == 0; }

 private:
  void spawn(const Fault& fault);
  void run(ApiClient& client, const Fault& fault);
  void join(ApiClient& client, uint32_t node, bool with_token);
  // False if the command was refused, or got no answer.
  bool command(ApiClient& client, std::string_view method, const std::string& target,
               std::string* answer = nullptr);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  std::set<uint32_t> joining_;
  uint32_t clients_ = 0;
  size_t busy_ = 0;
  bool ended_ = false;
};

}  // namespace drumlin::sim
