// Faults that delay a part of what one node sends, while all else passes: one link in one
// direction, or one kind of message. Later messages overtake the delayed ones, which keeps a node
// in the middle of a protocol for as long as a race needs.
#pragma once

#include <vector>

#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

// Whether a fault `slow_link` of the site delays the packets of this link.
bool slows(const Fault& fault, uint32_t site, const Host& from, const Host& to);

// Carries out the faults `hold_messages`. A request waits in its receiver, so it outlives its
// sender and its connection. Replies and Raft messages wait in their sender.
class MessageHolds {
 public:
  MessageHolds(World& world, uint32_t site) : world_(world), site_(site) {}

  // False if the fault is of another kind.
  bool strike(const Fault& fault);
  // Holds no further message.
  void end() { holds_.clear(); }

 private:
  struct Hold {
    NodeId sender;
    MessageKind kind;
    Duration delay;
    Instant until;
    bool felt = false;
  };
  Duration delay_of(NodeId sender, MessageKind kind);

  World& world_;
  const uint32_t site_;
  std::vector<Hold> holds_;
};

}  // namespace drumlin::sim
