// How the router identifies its own node.
#pragma once

#include <cstdint>

#include "base/strong_id.h"

namespace drumlin::router {

// Identifies the writes of this node since its start: sessions are (node, boot).
struct Origin {
  NodeId node;
  uint64_t boot = 0;
};

}  // namespace drumlin::router
