// New access keys of users, for all APIs that create them.
#pragma once

#include <cstddef>
#include <string_view>

#include "auth/credentials.h"

namespace drumlin::auth {

inline constexpr size_t kNewKeyRandomBytes = 58;

// REQUIRES: `random` has at least kNewKeyRandomBytes.
Credentials new_key(std::string_view random);

}  // namespace drumlin::auth
