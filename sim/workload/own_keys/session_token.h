// A client of the Security Token Service. Internal to sim/workload/own_keys.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "auth/credentials.h"
#include "runtime/runtime.h"

namespace drumlin::sim {

struct SessionToken {
  auth::Credentials key;
  std::string token;
  WallTime expires;  // rounded down to seconds, at most
};

// Sends GetSessionToken to a node's S3 port, once. Yields. Nothing if it fails in any way.
std::optional<SessionToken> get_session_token(Runtime& runtime, const Endpoint& node,
                                              const auth::Credentials& key,
                                              std::string_view policy = {});

}  // namespace drumlin::sim
