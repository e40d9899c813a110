// Backoff: delays that double from `first` up to `max`.
#pragma once

#include <algorithm>
#include <utility>

#include "base/time.h"

namespace drumlin {

class Backoff {
 public:
  explicit Backoff(Duration max, Duration first = 100ms)
      : max_(max), first_(first), delay_(first) {}

  Duration next() { return std::exchange(delay_, std::min(2 * delay_, max_)); }
  void reset() { delay_ = first_; }

 private:
  Duration max_;
  Duration first_;
  Duration delay_;
};

}  // namespace drumlin
