// Internal to the room.
#pragma once

#include "runtime/runtime.h"

namespace drumlin::router {

// Repeats a write while the shard's queue is full, which is soon over: the refused write had no
// effect. For writes whose refusal would waste a whole body, or leave a change half done.
template <typename Write>
auto retry_while_full(Runtime& runtime, Cancellation* stop, Instant deadline, const Write& write) {
  constexpr Duration kPause = 100ms;
  for (;;) {
    auto done = write();
    const bool later = done.is(Code::kExhausted) && after(runtime.clock(), kPause) < deadline;
    if (!later || !runtime.sleep_for(kPause, stop).ok()) return done;
  }
}

}  // namespace drumlin::router
