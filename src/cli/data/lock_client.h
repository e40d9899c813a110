// LockClient: the requests for one lock, which is a key with a time to live (docs/KEY_VALUE.md).
//
// The key's value names the holder and is unique, so a client that has lost the answer to its PUT
// can find out whether it has the lock. Renewal and release are conditional on the version at which
// the key was created, so they can be repeated, and never touch a successor's lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "client/api_client.h"
#include "runtime/runtime.h"

namespace drumlin::cli {

// All calls that take a deadline or a timeout yield. kUnavailable: there was no answer or a 5xx,
// so the request may have been applied; try again.
class LockClient {
 public:
  // `target`: the key's path. `api` outlives the object.
  LockClient(client::ApiClient& api, std::string target, Duration ttl);

  // False: holder() has the lock.
  Result<bool> try_acquire(Duration timeout);
  // Returns when the lock may be free, or after about `max_wait`.
  Status await_release(Duration max_wait);
  // False: the lock is lost. REQUIRES: try_acquire() has returned true.
  Result<bool> renew(Duration timeout);
  // Also releases a lock whose acquisition had an unknown outcome. False: it had been lost.
  Result<bool> release(Duration timeout);

  // The fencing token. REQUIRES: try_acquire() has returned true.
  uint64_t token() const { return *token_; }
  // When the last confirmed acquisition or renewal was sent: the lock lasts at least `ttl` longer.
  Instant confirmed() const { return confirmed_; }
  // The key's value at the last refusal.
  const std::string& holder() const { return holder_; }

 private:
  using Response = http::Client::Response;

  Result<Response> send(std::string_view method, std::string_view query, http::Headers headers,
                        Duration timeout);
  Result<bool> find_own_lock(Duration timeout);
  Status take_token(const Response& response);
  http::Headers if_own() const;

  client::ApiClient& api_;
  const std::string target_;
  const std::string ttl_query_;
  const std::string name_;  // of this holder
  std::optional<uint64_t> token_;
  std::optional<Instant> unanswered_put_;  // when the first such PUT was sent
  bool unanswered_delete_ = false;
  Instant confirmed_{};
  std::string holder_;
};

}  // namespace drumlin::cli
