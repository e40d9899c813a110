// The names of the sync policies (wal.h).
#include "wal/wal.h"

namespace drumlin::wal {

std::string_view name_of(SyncPolicy policy) {
  switch (policy) {
    case SyncPolicy::kAlways:
      return "always";
    case SyncPolicy::kInterval:
      return "interval";
    case SyncPolicy::kNever:
      return "never";
  }
  DRUMLIN_UNREACHABLE();
}

std::optional<SyncPolicy> sync_policy(std::string_view name) {
  for (const SyncPolicy policy : {SyncPolicy::kAlways, SyncPolicy::kInterval, SyncPolicy::kNever}) {
    if (name == name_of(policy)) return policy;
  }
  return std::nullopt;
}

}  // namespace drumlin::wal
