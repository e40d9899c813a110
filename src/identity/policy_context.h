// What conditions of policies can test about a request that is not an S3 operation.
#pragma once

#include <memory>
#include <string_view>

#include "auth/policy/context.h"
#include "auth/principal.h"
#include "http/exchange.h"

namespace drumlin::identity {

struct PortFacts {
  std::string_view root_access_key;
  std::string_view region;
  bool tls = false;
};

std::shared_ptr<const auth::PolicyContext> policy_context(const http::Exchange& exchange,
                                                          const auth::Principal& who,
                                                          const PortFacts& port, WallTime now);

}  // namespace drumlin::identity
