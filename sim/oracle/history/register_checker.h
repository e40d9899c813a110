// RegisterChecker: judges the reads of keys whose writes all have different values. It knows only
// what clients see, so it stays right when committed entries are lost. Pure.
//
// A read is stale if its value was known to be stored before another operation began, which wrote
// or read another value, and ended before the read began (Gibbons and Korach, "Testing shared
// memories", 1997). An accepted loss may undo any operation that began before its end.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/time.h"

namespace drumlin::sim {

class RegisterChecker {
 public:
  // The number of a write.
  using Value = uint64_t;
  static constexpr Value kAbsent = 0;

  // One that has succeeded.
  struct Operation {
    uint32_t key = 0;
    Value value = kAbsent;
    uint32_t node = 0;
    Instant began;
    Instant ended;
  };

  // Until one of the next two calls, the write may take effect at any time, or never.
  Value begin_write(uint32_t key);
  void acknowledge(const Operation& write) { record(write); }
  void rule_out(Value value) { writes_.at(value).ruled_out = true; }
  // Why the read is wrong. Empty: it is right.
  std::string check(const Operation& read);

  void begin_loss();
  // No effect unless one has begun.
  void end_loss(Instant now);

 private:
  struct Write {
    uint32_t key = 0;
    Instant stored_by = kNever;
    bool ruled_out = false;
  };
  void record(const Operation& operation);

  std::vector<Write> writes_ = {{0, Instant(), false}};    // by value
  std::map<uint32_t, std::vector<Operation>> operations_;  // by key, since the last loss
  Instant last_loss_{};                                    // its end; kNever while it lasts
};

}  // namespace drumlin::sim
