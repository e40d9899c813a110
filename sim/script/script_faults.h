// ScriptFaults: carries out the actions of a script that strike machines, links and messages.
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "sim/plan/script.h"
#include "sim/script/script_nodes.h"

namespace drumlin::sim {

class ScriptFaults {
 public:
  // The arguments must outlive the world's fibers.
  ScriptFaults(World& world, const ScriptNodes& nodes);

  // REQUIRES: its verb is one of kKill to kHold.
  void strike(const Action& action);
  // When the last pause, stall or hold ends.
  Instant lasts_until() const { return lasts_until_; }
  // Restores all links. Returns whether one was blocked.
  bool heal_all();

 private:
  void block(uint32_t from, uint32_t to);
  void heal(uint32_t node, uint32_t other);
  void hold(const Action& action);
  Duration delay_of(uint32_t sender, uint32_t receiver, MessageKind kind) const;

  World& world_;
  const ScriptNodes& nodes_;
  std::set<std::pair<uint32_t, uint32_t>> blocked_;  // sender and receiver
  std::vector<std::pair<Action, Instant>> holds_;    // with their ends
  Instant lasts_until_{};
};

}  // namespace drumlin::sim
