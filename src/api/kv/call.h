// One request to the key-value API, for the functions that answer it. Internal to the room.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "api/kv/kv.h"
#include "api/request_ids.h"
#include "auth/access.h"
#include "shard/buckets/namespaces.h"
#include "store/memory.h"
#include "store/request_digest.h"

namespace drumlin::api {

inline constexpr std::string_view kKvPath = "/v1/kv";
inline constexpr size_t kMaxKeyBytes = 1024;
using shard::kMaxValueBytes;
inline constexpr std::string_view kValueTooLarge =
    "a value has at most 1048576 bytes (1 MiB): keep larger ones as objects of the S3 API";

inline std::string in_quotes(std::string_view text) {
  return "\"" + std::string(text) + "\"";
}
inline constexpr uint64_t kMaxTtlMs = 3'153'600'000'000;  // a hundred years
inline constexpr uint64_t kMaxWaitMs = 60'000;            // of a request with `wait`
// The largest object that any frontend can write as one message.
inline constexpr uint64_t kMaxObjectBytes = 8 << 20;

struct KvCall : RouteCall {
  Runtime& runtime;
  store::Store& store;
  const Settings& settings;
  identity::Authenticator& authenticator;
  Watchers& watchers;
  KeyWaiters& key_waiters;
  RequestNote& note;
  store::Memory& memory;               // is held until the response has been sent
  const Permission& permission;        // of the route
  std::span<const std::string> names;  // what the wildcards of the route have matched
  auth::Principal who;
  // Set by parse_kv_path().
  std::string name = {};    // of the namespace
  std::string bucket = {};  // that holds the namespace
  std::string key = {};
  // For the policies of buckets. Namespaces have none.
  std::shared_ptr<const auth::PolicyContext> context = nullptr;

  std::string_view path() const { return cut(exchange.head().target, '?').first; }
  store::Call as(auth::Action action, std::vector<auth::Action> also = {}) const {
    return {after(runtime.clock(), settings.request_timeout),
            {who, action, std::move(also), {{}, context}},
            &error.as_of};
  }
  // With the permission of the route for that bucket or namespace.
  store::Call on(std::string_view subject) const {
    return as(shard::is_namespace(subject) ? permission.action : permission.on_bucket);
  }
  // With the permission of the route.
  template <typename T>
  Result<typename T::Answer> ask(T request) const {
    return ask(permission.action, std::move(request));
  }
  template <typename T>
  Result<typename T::Answer> ask(auth::Action action, T request) const {
    return store.ask(std::move(request), as(action));
  }
  RequestIds ids() const { return {runtime, store, settings.request_timeout}; }
  // Empty if the request has no id.
  std::string_view request_id() const {
    return exchange.head().headers.get(store::kRequestIdHeader);
  }
  // Refuses the request if its id is bound to another. `detail` tells requests with one digest
  // apart; earlier releases bind none. Yields.
  Status bind_id(shard::RequestDigest request, std::string_view detail = {}) const {
    const auto first = ids().bind(who.user, request_id(), request, detail);
    const bool differs = first.ok() && !first->empty() && *first != detail;
    return translate(differs ? id_in_use() : first.status(), {kAlreadyUsed});
  }
  // Waits until the user's share of memory has room. Fails with kExhausted.
  Result<store::Memory> take_memory(uint64_t bytes) const {
    if (bytes == 0) return store::Memory();
    const size_t granted = std::min<uint64_t>(bytes, settings.body_bytes_per_user);
    const auto taken = store.ask(store::TakeMemory{who.user, granted},
                                 store::for_front(as(permission.action).deadline));
    if (!taken.ok()) return Status(Code::kExhausted, "too many requests at once: slow down");
    return store::Memory(store, who.user, granted);
  }
  // As translate(), in terms of the namespace.
  Status translate_for_namespace(const Status& outcome) const;
  // For requests that last: checks the caller's credential again, and takes its present rights.
  // The errors of find_caller(). The store checks permissions on each request. Yields.
  Status refresh_caller();
};

// values.cpp: one key.
Result<Response> get_value(const KvCall& call);
Result<Response> put_value(const KvCall& call);
Result<Response> delete_value(const KvCall& call);
Result<Response> change_ttl(const KvCall& call);

// keys.cpp: GET of a namespace with parameters.
Result<Response> list_keys(const KvCall& call);
// delete_prefix.cpp: DELETE of a namespace with a prefix.
Result<Response> delete_keys(const KvCall& call);

}  // namespace drumlin::api
