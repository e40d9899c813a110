// RequestIds: makes writes with x-drumlin-request-id safe to retry (decision 44).
//
// Before a write begins, its id is bound to a digest of the request, in the shard that the id
// selects. A different request with that id is then refused, whatever its keys.
//
// Writes of values are deduplicated by their shards (shard/deduplication/outcomes.h):
// Route::kBindsId. Other writes take several steps, and their response is stored after the last:
// Route::kKeepsAnswer. If a node fails before that, a retry runs the request again, so these must
// be idempotent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "api/request_check.h"
#include "runtime/runtime.h"
#include "store/store.h"

namespace drumlin::api {

// The limit on the JSON of values that are kept for retries. Shards hold them in memory.
inline constexpr size_t kMaxKeptBytes = 64 << 10;

// One attempt of a request with an id.
struct Attempt {
  static constexpr size_t kRandomBytes = 64;
  std::string random;     // the same for all attempts; empty if the request has no id
  bool repeated = false;  // an earlier attempt may have done the work
};

class RequestIds {
 public:
  // The references must outlive the object. `timeout` applies to each call to the store.
  RequestIds(Runtime& runtime, store::Store& store, Duration timeout)
      : runtime_(runtime), store_(store), timeout_(timeout) {}

  // Binds the user's id to `request`, and returns the `note` of the first attempt. kAlreadyExists:
  // the id is bound to another request. After any error the write has not begun. Yields.
  Result<std::string> bind(uint64_t user, std::string_view id, shard::RequestDigest request,
                           std::string_view note = {}) const;

  // Returns the response that is stored for the request's id, if there is one. Otherwise calls
  // `handle`, which must not stream. This object must live until the response is sent. Yields.
  Result<Response> serve(const RouteCall& call, const CheckedRequest& request, uint64_t user,
                         const std::function<Result<Response>(const Attempt&)>& handle) const;

 private:
  Result<std::string> remember(shard::RequestDigest name, std::string text) const;
  Result<std::string> await_answer(shard::RequestDigest name, WallTime began) const;

  Runtime& runtime_;
  store::Store& store_;
  const Duration timeout_;
};

// A digest that identifies a user's request, transaction or the like. Different `kind`s never
// collide.
shard::RequestDigest name_for(uint64_t user, std::string_view kind, std::string_view name,
                              std::string_view content = {});
std::string bytes_of(shard::RequestDigest digest);

// The error of bind() for another request, and its rule.
Status id_in_use();
inline constexpr ErrorRule kAlreadyUsed{Code::kAlreadyExists, 409, "AlreadyUsed"};

}  // namespace drumlin::api
