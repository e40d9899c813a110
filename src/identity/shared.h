// What the frontends of a node share about their callers, on both ports and all reactors.
#pragma once

#include "identity/rate_limits.h"
#include "identity/sign_in_throttle.h"
#include "oidc/client.h"

namespace drumlin::identity {

struct Shared {
  explicit Shared(observe::Metrics& metrics, oidc::Client* configured = nullptr)
      : rates(metrics), providers(configured) {}

  RateLimits rates;
  SignInThrottle sign_ins;
  oidc::Client* const providers;  // null: no token is accepted
};

}  // namespace drumlin::identity
