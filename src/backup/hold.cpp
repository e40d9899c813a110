#include "backup/hold.h"
#include <algorithm>
#include <utility>

namespace drumlin::backup {
namespace {

constexpr uint64_t kHoldSeconds = 3600;
constexpr Duration kHoldRenewal = 600s;

uint64_t whole_seconds(WallTime time) {
  return static_cast<uint64_t>(std::max<int64_t>(0, unix_nanos(time) / 1'000'000'000));
}

}  // namespace

bool has_expired(const FileName& hold, WallTime now) {
  const uint64_t seconds = whole_seconds(now);
  return seconds > hold.number && seconds - hold.number > kHoldSeconds;
}

void HoldingMedium::renew() {
  if (runtime_.clock().now() < next_renewal_) return;
  next_renewal_ = after(runtime_.clock(), kHoldRenewal);
  const std::string name =
      FileName{FileName::Kind::kHold, whole_seconds(runtime_.clock().wall()), runtime_.secure_u64()}
          .text();
  const Status written = files_.create(name, {});
  if (written.ok()) {
    holds_.push_back(name);
  } else if (const Report report = std::exchange(report_, {})) {
    report("prunes will not wait for this restore, because it cannot write to the backup: " +
           written.message());
  }
}

void HoldingMedium::release() {
  for (const std::string& name : std::exchange(holds_, {}))
    files_.remove(name).ignore();  // it expires anyway
}

}  // namespace drumlin::backup
