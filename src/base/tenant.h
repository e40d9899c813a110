// How users belong to tenants. A user's id contains the number of its tenant, so the owner of a
// bucket tells the bucket's tenant without a table that could be outdated. The names of a tenant's
// users, groups and policies begin with "TENANT/".
//
// The default tenant has the number 0 and no prefix. Root belongs to it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace drumlin {

inline constexpr std::string_view kDefaultTenant = "default";
// The lower bits of an id are a version: microseconds since 1970, which fit until the year 2540.
inline constexpr unsigned kTenantShift = 54;

constexpr uint32_t tenant_of_user(uint64_t id) {
  return static_cast<uint32_t>(id >> kTenantShift);
}
constexpr uint64_t first_user_of(uint32_t tenant) {
  return uint64_t{tenant} << kTenantShift;
}

// "acme" for "acme/alice", and "default" for "alice".
constexpr std::string_view tenant_of_name(std::string_view name) {
  const size_t slash = name.find('/');
  return slash == std::string_view::npos ? kDefaultTenant : name.substr(0, slash);
}
// "alice" for both.
constexpr std::string_view without_tenant(std::string_view name) {
  return name.substr(name.find('/') + 1);
}
inline std::string name_in_tenant(std::string_view tenant, std::string_view name) {
  if (tenant == kDefaultTenant) return std::string(name);
  return std::string(tenant).append("/").append(name);
}

}  // namespace drumlin
