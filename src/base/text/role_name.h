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
// "acme/role:ci" for "acme/ci".
inline std::string user_of_role(std::string_view role) {
  return std::string(role).insert(role.size() - without_tenant(role).size(), kRolePrefix);
}
// The reverse. REQUIRES: is_role_name(user).
inline std::string role_of_user(std::string_view user) {
  return std::string(user).erase(user.size() - without_tenant(user).size(), kRolePrefix.size());
}

}  // namespace drumlin
