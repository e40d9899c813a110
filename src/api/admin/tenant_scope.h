// TenantScope: the tenants whose users, groups and policies an administrator may see and change.
// That is its own, or all with admin:ManageTenants. Internal to the room.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/admin/call.h"
#include "base/tenant.h"

namespace drumlin::api {

class TenantScope {
 public:
  explicit TenantScope(const AdminCall& call)
      : own_(tenant_of_name(call.access.who.name)), all_(call.may(auth::kManageTenants).ok()) {}

  std::string_view own() const { return own_; }
  bool has_all() const { return all_; }
  bool has_tenant(std::string_view tenant) const { return all_ || tenant == own_; }
  bool has(std::string_view name) const { return has_tenant(tenant_of_name(name)); }

  // The name as it is stored. One without a tenant is in the caller's, or in that of `beside`. For
  // a tenant outside the scope it fails with kPermissionDenied, whether or not that exists.
  Result<std::string> resolve(std::string_view name,
                              std::optional<std::string_view> beside = std::nullopt) const;
  // The same for a group, whose name may have slashes: see base/text/group_name.h.
  Result<std::string> resolve_group(std::string_view name) const;

 private:
  Status outside(std::string_view name, std::string_view hint = {}) const;

  std::string_view own_;
  bool all_;
};

}  // namespace drumlin::api
