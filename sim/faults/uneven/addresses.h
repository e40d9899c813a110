// AddressFaults: nodes without names get other addresses, and an operator does what
// docs/SCALING.md says about that, and no more. The operator corrects `node.listen` and the
// founders' `cluster.nodes`, restarts the founders whose list has changed, and gives all nodes
// `--join` with the address of one of them, and with another if that one is removed too early.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class AddressFaults {
 public:
  // `join` makes a node join the cluster.
  AddressFaults(World& world, const Plan& plan, Cluster& cluster,
                std::function<void(uint32_t)> join);

  void readdress(const Fault& fault);
  void displace(const Fault& fault);
  // The nodes that are down for a move may start again.
  void end();

 private:
  using Numbers = std::vector<uint32_t>;
  bool is_member(uint32_t node) const;
  // Kills the nodes, and calls `move` when they are gone. They start again after `down_ms`.
  void take_down(const Numbers& nodes, int64_t down_ms, std::function<void()> move);
  void exchange(uint32_t one, uint32_t other);
  void correct_settings(uint32_t node);
  void start_again();
  void choose_contact(uint32_t node);
  void replace_contact(uint32_t removed);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  const std::function<void(uint32_t)> join_;
  Rng fate_;
  Numbers down_;
  bool lists_changed_ = false;  // since the founders were restarted
  bool moved_ = false;
};

}  // namespace drumlin::sim
