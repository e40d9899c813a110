// How the router identifies its own node.
#pragma once

#include <cstdint>

#include "base/strong_id.h"

namespace drumlin::router {

// Identifies the writes of this node since its start: sessions are (node, boot).
struct Origin {
  NodeId node;
  uint64_t boot = 0;
  // A random number of this process. It chooses where the numbers of its writes begin. So if a disk
  // that was put back from a copy repeats a boot, no write gets the stored answer of another.
  uint64_t run = 0;
};

}  // namespace drumlin::router
