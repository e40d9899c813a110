// SizeHistory: how much the size of a shard fluctuates. Balancing ignores differences that this can
// explain, or it would move replicas for as long as clients overwrite objects. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"

namespace drumlin::placement {

class SizeHistory {
 public:
  // Any change counts for one to two short periods, because it may not last. A fall counts for one
  // to two long ones: a shard that only grows does not come back.
  static constexpr Duration kShortPeriod = 15s;
  static constexpr Duration kLongPeriod = 30min;

  // The size is taken to stay the same until the next call.
  void note(Instant now, uint64_t bytes);
  // In bytes.
  uint64_t fluctuation(Instant now) const;

 private:
  struct Period {
    uint64_t min = 0;
    uint64_t max = 0;
    uint64_t fall = 0;  // the largest, from any earlier size
  };
  struct Window {
    Instant end{};  // of `present`
    Period former = {};
    Period present = {};

    Window at(Instant now, Duration period, uint64_t bytes) const;
    void add(uint64_t bytes);
  };

  std::optional<uint64_t> bytes_;
  Window short_;
  Window long_;
};

}  // namespace drumlin::placement
