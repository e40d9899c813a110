// TrustedProxies: believes what listed proxies say about their clients, in X-Forwarded-For (or
// X-Real-IP) and X-Forwarded-Proto.
#pragma once

#include <string>
#include <vector>

#include "auth/policy/values.h"
#include "base/status.h"
#include "http/exchange.h"

namespace drumlin::identity {

class TrustedProxies {
 public:
  // Each is an address, or a range in CIDR notation. kInvalidArgument.
  static Result<TrustedProxies> parse(const std::vector<std::string>& networks);

  // What a request with these headers from `peer` says about its client. Empty unless the peer is
  // trusted.
  http::Forwarded read(const std::string& peer, const http::Headers& headers) const;
  void apply(http::Exchange& exchange) const {
    if (!networks_.empty())
      exchange.set_forwarded(read(exchange.peer().host, exchange.head().headers));
  }

 private:
  bool trusts(std::string_view address) const;

  std::vector<auth::PolicyNetwork> networks_;
};

}  // namespace drumlin::identity
