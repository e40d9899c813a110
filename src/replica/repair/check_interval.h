// How often the files of a shard are compared with its rows, to find those that were deleted from
// outside. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace drumlin::replica {

// The pause after a comparison of one shard that took so long. It is `min` while there are few
// files, and then grows so that the comparisons of all shards take a fiftieth of the time.
inline Duration check_interval(Duration min, Duration took, size_t shards) {
  constexpr int64_t kShare = 50;
  constexpr Duration kLongest = 6h;
  return std::max(min, std::min(kLongest, std::min<Duration>(took, 10min) * kShare *
                                              static_cast<int64_t>(shards)));
}

}  // namespace drumlin::replica
