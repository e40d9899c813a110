// Timeline: the states that a value has had, and until when. An answer from a cache with a promised
// age is right if it fits a state that held at some time from that age before the request on.
#pragma once

#include <utility>
#include <vector>

#include "base/time.h"

namespace drumlin::sim {

template <typename State>
class Timeline {
 public:
  // Replaces all earlier states.
  void set(Instant now, State state) {
    for (auto it = states_.rbegin(); it != states_.rend() && it->until == kNever; ++it)
      it->until = now;
    add(std::move(state));
  }
  // Begins a change that takes time: the earlier state also holds until the next set().
  void add(State state) { states_.push_back({std::move(state), kNever}); }

  // Valid until the next change. At first it is State().
  const State& latest() const { return states_.back().state; }

  // Whether `fits` accepts a state that held at some time from `from` on. Call it when the answer
  // arrives, so that no later state counts.
  template <typename Fits>
  bool held(Instant from, const Fits& fits) const {
    for (auto it = states_.rbegin(); it != states_.rend() && it->until >= from; ++it) {
      if (fits(it->state)) return true;
    }
    return false;
  }

 private:
  struct Period {
    State state = {};
    Instant until = kNever;
  };
  std::vector<Period> states_ = {Period()};
};

}  // namespace drumlin::sim
