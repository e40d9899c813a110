#include "identity/sign_in_throttle.h"

#include <algorithm>

#include "base/hash/digest.h"

namespace drumlin::identity {
namespace {

constexpr size_t kMaxPairs = 10'000;
constexpr Duration kForgetAfter = 15min;

uint64_t pair_of(std::string_view address, std::string_view access_key) {
  return xxh3(access_key, xxh3(address));
}

}  // namespace

Duration SignInThrottle::begin(std::string_view address, std::string_view access_key, Instant now) {
  return failures_.with([&](std::map<uint64_t, Failures>& all) -> Duration {
    // Pairs with few failures go first: a flood of invented keys must not clear a real one's count.
    for (uint32_t few = 1; all.size() >= kMaxPairs; few *= 2) {
      std::erase_if(all, [&](const auto& each) {
        return each.second.count <= few || each.second.next + kForgetAfter < now;
      });
    }
    Failures& failures = all[pair_of(address, access_key)];
    if (now < failures.next) return failures.next - now;
    if (failures.next + kForgetAfter < now) failures.count = 0;
    failures.next = now;
    if (++failures.count >= kFreeAttempts) {
      constexpr uint32_t kMaxDoublings = 6;
      const uint32_t doublings = std::min(failures.count - kFreeAttempts, kMaxDoublings);
      failures.next += std::min<Duration>(1s * (1U << doublings), kMaxWait);
    }
    return Duration(0);
  });
}

void SignInThrottle::succeeded(std::string_view address, std::string_view access_key) {
  failures_.with([&](auto& all) { all.erase(pair_of(address, access_key)); });
}

}  // namespace drumlin::identity
