// RateLimits: enforces, on one node, the requests and bytes per second of users and tenants
// (auth::Rates). Both ports and all reactors share it.
//
// Each limit keeps the time until which its past use is paid for, as in the generic cell rate
// algorithm. A caller that was idle may use kBurst's worth at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "auth/principal.h"
#include "base/concurrency/guarded.h"
#include "http/exchange.h"
#include "observe/metrics.h"
#include "runtime/runtime.h"

namespace drumlin::identity {

class RateLimits {
 public:
  static constexpr Duration kBurst = 1s;
  // A refusal waits, so that a client that retries at once costs other tenants little.
  static constexpr Duration kRefusalDelay = 100ms;
  static constexpr std::string_view kRefusal =
      "your user or tenant has reached its limit of requests or bytes per second: slow down";

  explicit RateLimits(observe::Metrics& metrics);

  // Counts the request, and makes its bodies move at the caller's rate. If it returns false, answer
  // SlowDown. Yields only then.
  bool admit(Runtime& runtime, const auth::Principal& who, http::Exchange& exchange) {
    return !(who.own_rates.any() || who.tenant_rates.any()) ||
           admit_limited(runtime, who, exchange);
  }

 private:
  struct Limit {
    uint64_t per_s = 0;  // 0: none
    Instant paid{};

    // Forgets what is owed at another rate, or a raised limit could stay shut for days.
    void set_rate(uint64_t rate);
    Instant paid_after(uint64_t amount, Instant now) const;
  };
  struct Account {
    Limit requests;
    Limit bytes;
  };
  struct Payer {
    uint64_t user = 0;
    auth::Rates own;
    auth::Rates tenant;
  };
  using Accounts = std::map<uint64_t, Account>;  // by user, or by first_user_of() a tenant

  bool admit_limited(Runtime& runtime, const auth::Principal& who, http::Exchange& exchange);
  bool take_request(const Payer& payer, Instant now);
  // Returns when the bytes may move.
  Instant take_bytes(const Payer& payer, size_t bytes, Instant now);

  Guarded<Accounts> accounts_;
  observe::Counter& refusals_;
};

}  // namespace drumlin::identity
