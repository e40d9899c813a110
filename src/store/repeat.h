// For a request that reads a record, changes a part, and writes the whole on condition that it is
// still what was read.
#pragma once

#include "base/status.h"
#include "base/time.h"

namespace drumlin::store {

// Calls `attempt`, which reads and writes, again while it returns kAborted. Each repetition follows
// the success of another request, so there is no pause. Returns the last attempt's Status.
Status repeat_while_aborted(const auto& clock, Instant deadline, const auto& attempt) {
  constexpr int kMaxAttempts = 64;
  for (int attempts = 1;; ++attempts) {
    Status done = attempt();
    if (!done.is(Code::kAborted) || attempts == kMaxAttempts || clock.now() >= deadline)
      return done;
  }
}

}  // namespace drumlin::store
