// SignInThrottle: slows down the guessing of secret keys at sign-in. It counts failures for each
// pair of address and access key, so that a stranger cannot lock a user out from elsewhere. All
// reactors of a node share it.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/concurrency/guarded.h"
#include "base/time.h"

namespace drumlin::identity {

class SignInThrottle {
 public:
  static constexpr uint32_t kFreeAttempts = 5;
  // The wait after those begins at a second, and doubles up to this.
  static constexpr Duration kMaxWait = 60s;

  // Returns zero if the secret may be checked now, or else how long the client must wait. The
  // attempt counts as a failure from now on, so that concurrent ones cannot exceed the limit.
  Duration begin(std::string_view address, std::string_view access_key, Instant now);
  void succeeded(std::string_view address, std::string_view access_key);

 private:
  struct Failures {
    uint32_t count = 0;
    Instant next{};  // the earliest further attempt
  };
  Guarded<std::map<uint64_t, Failures>> failures_;  // by a hash of the pair
};

}  // namespace drumlin::identity
