// WebIdentity: temporary keys for a role, from AssumeRoleWithWebIdentity. They are renewed after
// half of their time, with the token that is current then.
#pragma once

#include <functional>
#include <string>

#include "runtime/sync.h"
#include "transfer/client.h"

namespace drumlin::transfer {

class WebIdentity {
 public:
  // `read_token` may yield.
  WebIdentity(Runtime& runtime, Remote service, std::string role,
              std::function<Result<std::string>()> read_token);

  // kUnavailable, whatever the cause: it concerns all requests, not one object. Yields.
  Result<Keys> keys(Instant deadline);
  // The server says that these keys have expired.
  void discard(const Keys& keys);

 private:
  Status renew(Instant deadline);

  Runtime& runtime_;
  Client service_;
  const std::string role_;
  const std::function<Result<std::string>()> read_token_;
  Mutex renewing_;
  Keys keys_;
  Status failure_;  // of the last renewal
  Instant renew_at_{};
  Instant expires_{};
};

}  // namespace drumlin::transfer
