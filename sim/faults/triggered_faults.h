// TriggeredFaults: injects the plan's aims and holds: faults that are triggered by a replica event,
// an acknowledgement or a waiting fiber instead of a time, and hit the node on which that happened.
//
// Consensus bugs need a fault at the worst moment. For example, a leader that is isolated right
// after its election appends entries that no majority has, and that are overwritten later.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class TriggeredFaults {
 public:
  using Strike = std::function<void(const Fault&)>;
  // `strike` injects a fault on one node. All arguments must outlive the world.
  TriggeredFaults(World& world, const Plan& plan, Cluster& cluster, Strike strike);

  // Events trigger faults between begin() and end().
  void begin() { active_ = true; }
  // A fiber of this cluster is about to be held.
  void held(const Holds::Hold& hold, HoldRule::Then then);
  // Also releases all fibers that are held.
  void end();

 private:
  // How often an aim's event has occurred, and how often it has fired.
  struct Counts {
    uint32_t met = 0;
    uint32_t struck = 0;
  };
  void on_event(const ReplicaEvent& event);
  // Counts a moment for each aim that it suits, and fires those that are due.
  void meet(uint32_t node, const std::function<bool(const Aim&)>& suits);
  bool leads(const ReplicaEvent& event) const;
  bool is_moment(const Aim& aim, const ReplicaEvent& event) const;
  void fire(const Aim& aim, uint32_t node);
  void cut_off(const Aim& aim, uint32_t node);
  void reconnect();
  SimNetwork::Hosts hosts(const std::vector<uint32_t>& nodes) const;
  void in(uint32_t ms, std::function<void()> action);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  const Strike strike_;
  Rng minority_rng_;
  std::vector<Counts> counts_;               // in the order of Plan::aims
  std::map<size_t, uint32_t> hold_strikes_;  // by rule
  uint32_t last_proposer_ = 1;
  std::map<GroupId, std::pair<Term, NodeId>> leaders_;
  bool active_ = false;
  // At most one node, with the peers on its side, is isolated at a time, so that the others have a
  // majority. When the next leader is isolated, the former one returns with its divergent log.
  struct Cut {
    std::vector<uint32_t> inside, outside;  // nodes: their addresses may change meanwhile
    bool both = false;
  };
  std::optional<Cut> cut_;
  uint64_t cuts_ = 0;
};

}  // namespace drumlin::sim
