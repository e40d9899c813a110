// How the router identifies its own node and reaches the others.
#pragma once

#include <cstdint>
#include <map>

#include "base/strong_id.h"

namespace drumlin::rpc {
class Channel;
}

namespace drumlin::router {

// Identifies the writes of this node since its start: sessions are (node, boot).
struct Origin {
  NodeId node;
  uint64_t boot = 0;
};

// All other nodes of the cluster.
using Peers = std::map<NodeId, rpc::Channel*>;

}  // namespace drumlin::router
