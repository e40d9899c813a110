#include "shard/consumers/attempts.h"
#include <algorithm>
#include "base/search.h"

namespace drumlin::shard {

uint32_t Attempts::of(uint64_t serial) const {
  uint32_t out = 0;
  for (const Range& each : ranges) {
    if (each.through >= serial) out += each.times;
  }
  return out;
}

LeaseFor Attempts::next(uint32_t max_attempts) const {
  if (max_attempts == 0 || ranges.empty()) return LeaseFor::kBatch;
  return alone != 0 && of(alone) >= max_attempts ? LeaseFor::kSetAside : LeaseFor::kRetry;
}

bool Attempts::has_lost(uint64_t lease) const {
  return contains(lost_leases, lease);
}

void Attempts::count(uint64_t through) {
  auto at = std::find_if(ranges.begin(), ranges.end(),
                         [&](const Range& each) { return each.through >= through; });
  if (at == ranges.end() || at->through != through) at = ranges.insert(at, Range{through, 0});
  ++at->times;
  if (ranges.size() <= kMaxRanges) return;
  ranges[1].times += ranges[0].times;
  ranges.erase(ranges.begin());
}

void Attempts::uncount() {
  alone = 0;
  const auto at = std::find_if(ranges.begin(), ranges.end(),
                               [&](const Range& each) { return each.through == leased; });
  if (at != ranges.end() && --at->times == 0) ranges.erase(at);
}

void Attempts::forget_through(uint64_t acknowledged) {
  std::erase_if(ranges, [&](const Range& each) { return each.through <= acknowledged; });
  if (alone <= acknowledged) alone = 0;
}

void Attempts::add_lost(uint64_t lease) {
  if (lost_leases.size() >= kMaxLostLeases) lost_leases.erase(lost_leases.begin());
  lost_leases.push_back(lease);
}

}  // namespace drumlin::shard
