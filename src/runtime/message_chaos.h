// MessageChaos: lets a simulated run delay one kind of message between nodes, while the other kinds
// pass. Production has no MessageChaos, and pays only for a check of a null pointer.
#pragma once

#include <cstdint>

#include "base/strong_id.h"
#include "base/time.h"
#include "runtime/chaos.h"

namespace drumlin {

struct MessageKind {
  enum class Family : uint8_t {
    kRequest,  // `number`: the kind of the rpc frame
    kReply,    // `number`: the kind of its request
    kRaft,     // `number`: the raft::MessageType
  };
  Family family = Family::kRequest;
  uint8_t number = 0;
  bool operator==(const MessageKind&) const = default;
};

class MessageChaos : public Chaos {
 public:
  // By how much to delay this message; mostly zero. Does not yield.
  virtual Duration delay_of(NodeId sender, NodeId receiver, MessageKind kind) = 0;
};

// `probes`: as Runtime::probes().
inline Duration injected_delay(ProbeSink* probes, NodeId sender, NodeId receiver,
                               MessageKind kind) {
  auto* const chaos = dynamic_cast<MessageChaos*>(probes);
  return chaos == nullptr ? Duration(0) : chaos->delay_of(sender, receiver, kind);
}

}  // namespace drumlin
