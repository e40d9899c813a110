// TokenExpiry: warns the operator before the token for the key server expires.
#pragma once

#include <optional>

#include "base/time.h"
#include "observe/observer.h"

namespace drumlin::transit {

// The TTL of a token, as the server reports it.
struct TokenTtl {
  Duration left{};   // 0: it never expires
  Duration whole{};  // when it was created
};

class TokenExpiry {
 public:
  explicit TokenExpiry(observe::Observer observer);

  // Each takes the result of one token lookup, and returns the time until the next.
  Duration found(const TokenTtl& life, WallTime now);
  Duration denied(WallTime now);
  static Duration unanswered();

 private:
  bool may_warn(WallTime now);

  const observe::Log& log_;
  observe::Gauge& expires_;
  observe::Gauge& expiring_;
  std::optional<WallTime> warned_;
};

}  // namespace drumlin::transit
