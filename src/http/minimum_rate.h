// MinimumRate: how long one direction of a body may wait for the other side.
//
// A step without any progress ends after `stall`. All steps together may wait `stall` longer than the bytes that
// they moved need at `bytes_per_s`: whoever sends a byte every 29 seconds would else hold a request and the memory
// promised to it for days. Only waiting counts, not what our side does between two steps, and a client that was fast
// once may be slow for as long afterwards.
//
// A sender does not see a slow reader's progress at once: TCP opens its window only in large steps. So one step of
// writing may also wait for as long as such a step takes at `bytes_per_s`, if the total allows it.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"
#include "runtime/clock.h"

namespace drumlin::http {

class MinimumRate {
 public:
  // What a reader may take from its socket before the sender learns of it. Linux waits until a
  // sixteenth of its buffer is free, which has up to 6 MiB.
  static constexpr uint64_t kUnseenByWriter = 512 << 10;

  // `bytes_per_s` 0: any rate will do. `unseen`: bytes of progress that a step may not notice. The
  // clock outlives it.
  MinimumRate(const Clock& clock, Duration stall, uint64_t bytes_per_s, uint64_t unseen = 0)
      : clock_(clock),
        stall_(stall),
        longest_step_(std::max<Duration>(
            stall, std::chrono::milliseconds(bytes_per_s == 0 ? 0 : unseen * 1000 / bytes_per_s))),
        bytes_per_s_(bytes_per_s) {}

  // Begins a step; until when it may wait. Does not yield.
  Instant begin() {
    begun_ = clock_.now();
    return after(clock_, std::clamp(credit(), Duration(0), longest_step_));
  }
  // The step moved `n` bytes.
  void moved(uint64_t n) {
    waited_ += clock_.now() - begun_;
    bytes_ += n;
  }

 private:
  Duration credit() const {
    if (bytes_per_s_ == 0) return stall_;
    constexpr uint64_t kMostSeconds = 1'000'000'000;  // of which a Duration can hold some
    const std::chrono::seconds whole(std::min(bytes_ / bytes_per_s_, kMostSeconds));
    // Without the fraction, a `stall` of less than a second would end a body at the full rate.
    const std::chrono::duration<double> fraction(static_cast<double>(bytes_ % bytes_per_s_) /
                                                 static_cast<double>(bytes_per_s_));
    return stall_ + whole + std::chrono::duration_cast<Duration>(fraction) - waited_;
  }
  const Clock& clock_;
  const Duration stall_;
  const Duration longest_step_;
  const uint64_t bytes_per_s_;
  uint64_t bytes_ = 0;
  Duration waited_{0};
  Instant begun_{};
};

}  // namespace drumlin::http
