// A role is stored as a user without keys, named "role:NAME" or "TENANT/role:NAME" (decision 62).
// No other user's name has a colon.
#pragma once

#include <string>
#include <string_view>

#include "base/tenant.h"

namespace drumlin {

inline constexpr std::string_view kRolePrefix = "role:";

constexpr bool is_role_name(std::string_view user) {
  return without_tenant(user).starts_with(kRolePrefix);
}
// "acme/ci" for "acme/role:ci". REQUIRES: is_role_name(user).
inline std::string role_of_user(std::string_view user) {
  return std::string(user).erase(user.size() - without_tenant(user).size(), kRolePrefix.size());
}

}  // namespace drumlin
