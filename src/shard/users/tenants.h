// Tenants (base/tenant.h) and quotas: records of catalogue shard 0, and the commands that change
// them. They go to every node with the table of users (types.h). Routers and frontends enforce
// quotas; shards only store them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"
#include "shard/features.h"
#include "shard/types.h"

namespace drumlin::shard {

inline constexpr size_t kMaxTenants = 1000;

struct Quota {
  static constexpr uint64_t kNone = UINT64_MAX;
  uint64_t bytes = kNone;
  uint64_t objects = kNone;
  uint64_t requests_per_s = kNone;
  uint64_t bytes_per_s = kNone;
  bool operator==(const Quota&) const = default;

  bool limits_storage() const { return bytes != kNone || objects != kNone; }
};

// A bucket's quota is an item of its configuration, so a router that writes to the bucket knows it.
// It has no rates.
inline constexpr std::string_view kQuotaItem = "quota";
Quota quota_of(const BucketRecord& bucket);
Quota quota_in(std::string_view item);
std::string quota_item(const Quota& quota);

struct TenantRecord {
  std::string name;
  uint32_t number = 0;
  WallTime created{};
  Quota quota = {};
  bool operator==(const TenantRecord&) const = default;
};

// Commands.
struct CreateTenant {
  static constexpr CommandTraits kTraits{"CreateTenant",   kTenants,           Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string tenant;  // kAlreadyExists; kTooLarge: kMaxTenants
  bool ignore_case = false;
};
// With its groups, policies and entities.
struct DeleteTenant {
  static constexpr CommandTraits kTraits{"DeleteTenant",  kTenants,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string tenant;  // kNotFound; kFailedPrecondition: it has users
};
struct SetQuota {
  static constexpr CommandTraits kTraits{"SetQuota",      kTenants,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string holder;  // a user, or a tenant. kNotFound
  bool of_tenant = false;
  Quota quota = {};
  std::optional<Quota> before = {};  // kAborted: the holder has another quota by now
};

}  // namespace drumlin::shard
