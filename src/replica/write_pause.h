// WritePause: briefly holds back the commands of a shard, so that a cut finds all logs standing
// still (router/cut).
//
// A pause exists only in the leader's memory, and expires by itself. A lost pause costs the cut
// another attempt, never its consistency.
#pragma once

#include <algorithm>
#include "runtime/runtime.h"

namespace drumlin::replica {

class WritePause {
 public:
  explicit WritePause(Runtime& runtime) : ended_(runtime.scheduler(), runtime.clock()) {}

  // Both pause for `length` from now; 0 ends the pause. The first is for a cut that waits until
  // transactions have finished (long_cut.h), and the second for one that does not (short_cut.h).
  void set(Duration length) { set(draining_until_, length); }
  void hold_all(Duration length) { set(all_until_, length); }

  bool draining() const { return is_before(draining_until_); }
  bool active() const { return draining() || is_before(all_until_); }
  // Yields while the command is held back, but for at most half of the time to the deadline.
  void wait(bool finishes_transaction, Instant deadline) {
    const Instant now = ended_.clock().now();
    const Instant until = finishes_transaction ? all_until_ : std::max(all_until_, draining_until_);
    if (now < until) (void)ended_.wait(std::min(until, now + (deadline - now) / 2));
  }

 private:
  void set(Instant& until, Duration length) {
    until = length == Duration(0) ? Instant() : after(ended_.clock(), length);
    if (length == Duration(0)) ended_.notify_all();
  }
  bool is_before(Instant until) const { return until != Instant() && ended_.clock().now() < until; }

  Instant draining_until_{};
  Instant all_until_{};
  WaitQueue ended_;
};

}  // namespace drumlin::replica
