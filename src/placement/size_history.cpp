#include "placement/size_history.h"

#include <algorithm>

namespace drumlin::placement {

// `bytes`: the size since the last add().
SizeHistory::Window SizeHistory::Window::at(Instant now, Duration period, uint64_t bytes) const {
  if (now < end) return *this;
  const Period steady{bytes, bytes, 0};
  if (now < end + period) return {end + period, present, steady};
  return {now + period, steady, steady};
}

void SizeHistory::Window::add(uint64_t bytes) {
  present.min = std::min(present.min, bytes);
  present.max = std::max(present.max, bytes);
  present.fall = std::max(present.fall, present.max - bytes);
}

void SizeHistory::note(Instant now, uint64_t bytes) {
  if (!bytes_) short_ = long_ = {now, {}, {bytes, bytes, 0}};
  short_ = short_.at(now, kShortPeriod, bytes_.value_or(bytes));
  long_ = long_.at(now, kLongPeriod, bytes_.value_or(bytes));
  short_.add(bytes);
  long_.add(bytes);
  bytes_ = bytes;
}

uint64_t SizeHistory::fluctuation(Instant now) const {
  if (!bytes_) return 0;
  const Window recent = short_.at(now, kShortPeriod, *bytes_);
  const Window lasting = long_.at(now, kLongPeriod, *bytes_);
  const uint64_t range = std::max(recent.former.max, recent.present.max) -
                         std::min(recent.former.min, recent.present.min);
  return std::max({range, lasting.former.fall, lasting.present.fall});
}

}  // namespace drumlin::placement
