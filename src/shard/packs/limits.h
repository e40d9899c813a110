// The sizes of packs (types.h). Only the simulator and tests use other ones.
#pragma once

#include <cstdint>

namespace drumlin::shard {

struct PackLimits {
  // The rows of a smaller body would take a large part of what packing saves.
  uint64_t min_body_bytes = 8U << 10U;
  // Bodies wait until they have this many bytes, or are `max_bodies`.
  uint64_t min_bytes = 8U << 20U;
  uint64_t max_bytes = 32U << 20U;  // one body may exceed it
  uint64_t max_bodies = 1024;
};

}  // namespace drumlin::shard
