// ScriptDisks: carries out the actions of a script that destroy, replace and add disks, and knows
// when more is destroyed than the cluster can survive. Its operator never accepts a loss.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/plan/script.h"
#include "sim/plan/survival.h"
#include "sim/run/checked_cluster.h"
#include "sim/workload/api_client.h"

namespace drumlin::sim {

class ScriptDisks {
 public:
  // `tell` gets what the operator does and sees. The others must outlive the world's fibers.
  ScriptDisks(World& world, CheckedCluster& site, std::function<void(const std::string&)> tell);

  // REQUIRES: its verb is one of kDamage to kAdd.
  void take(const Action& action);
  // The nodes that will not take part unless their disks are replaced.
  std::vector<uint32_t> abandoned() const;
  void replace(uint32_t node);
  // The worst so far. A damaged disk counts only while it keeps its node from doing its part.
  const Destruction& destruction();

 private:
  enum class State : uint8_t { kDamaged, kEmpty, kBeingReplaced, kAdmitted };

  void wipe(uint32_t node);
  void lose(uint32_t node, State state);
  bool has_caught_up(uint32_t node) const;
  bool is_crippled(uint32_t node, uint32_t shard) const;
  bool is_current(uint32_t node, uint64_t disk) const { return disks_.at(node) == disk; }
  void order_replacement(ApiClient& client, uint32_t node, uint64_t disk);

  World& world_;
  CheckedCluster& site_;
  Cluster& cluster_ = site_.cluster();
  const std::function<void(const std::string&)> tell_;
  Runtime& runtime_ = world_.client_runtime("operator");
  std::map<uint32_t, State> losses_;    // by node
  std::map<uint32_t, uint64_t> disks_;  // how often each node was wiped
  Destruction destruction_;
  int64_t flipped_bits_ = 0;
};

}  // namespace drumlin::sim
