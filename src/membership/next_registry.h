// The decisions of the controller (controller.h). Pure.
#pragma once

#include <map>

#include "membership/survey.h"

namespace drumlin::membership {

// What the controller has observed since its node began to lead shard 0.
struct Observations {
  Survey survey;                        // of this round
  std::map<NodeId, Duration> silences;  // since any node has heard from them; absent: none
  std::map<uint32_t, placement::ShardLoad> sizes;  // as the leaders have last reported
  // Whether placement::weigh_slots() takes a step in this round, and whether no slot has moved
  // since the last.
  bool weighs_slots = false;
  bool slots_settled = false;
};

struct ControllerOptions {
  Duration dead_after{};     // 0: never
  uint64_t bytes_per_s = 0;  // at which moves are expected to proceed
};

// Enters fresh disks, declares nodes dead or alive, records the members that leaders report,
// removes displaced nodes that nothing needs, weighs slots, and begins moves. It keeps the version.
placement::Registry next_registry(const placement::Registry& registry, const Observations& seen,
                                  const ControllerOptions& options);

}  // namespace drumlin::membership
