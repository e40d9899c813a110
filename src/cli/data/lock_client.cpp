#include "cli/data/lock_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "client/documents.h"
#include "host/operator.h"

namespace drumlin::cli {
namespace {

constexpr size_t kMaxLockResponseBytes = 2 << 20;
constexpr Duration kLongestLockWait = 30s;
constexpr Duration kLockWaitAnswerTime = 15s;  // after the wait

std::string unique_holder_name(Runtime& runtime) {
  return host::host_name() + " " + hex(runtime.secure_bytes(12));
}

}  // namespace

LockClient::LockClient(client::ApiClient& api, std::string target, Duration ttl)
    : api_(api),
      target_(std::move(target)),
      ttl_query_(fmt::format("?ttl={}", to_ms(ttl))),
      name_(unique_holder_name(api.runtime())) {}

// Succeeds with 2xx, 304, 412, and the 404 for an absent key.
Result<LockClient::Response> LockClient::send(std::string_view method, std::string_view query,
                                              http::Headers headers, Duration timeout) {
  http::RequestHead head;
  head.method = method;
  head.target = target_ + std::string(query);
  head.headers = std::move(headers);
  const std::string_view body = method == "PUT" ? name_ : std::string_view();
  DRUMLIN_ASSIGN(auto sent, api_.send(std::move(head), body, timeout, kMaxLockResponseBytes));
  const std::string node = sent.endpoint.to_string();
  if (!sent.response.ok())
    return Status(Code::kUnavailable, node + ": " + sent.response.status().message());
  const int status = sent.response->head.status;
  if (status / 100 == 2 || status == 304 || status == 412) return std::move(*sent.response);
  const auto error = client::parse_error_document(sent.response->body);
  if (error && error->name == "NoSuchKey") return std::move(*sent.response);
  // 409: the namespace's configuration is being changed.
  const bool passes = (status >= 500 && status != 501) || status == 409 || status == 429;
  return Status(
      passes ? Code::kUnavailable : Code::kFailedPrecondition,
      fmt::format("{} answers {}: {}", node, status, error ? error->message : sent.response->body));
}

Status LockClient::take_token(const Response& response) {
  token_ = parse_unsigned(response.head.headers.get("X-Drumlin-Created"));
  if (token_) return {};
  return {Code::kUnsupported, "the node runs a release without fencing tokens: upgrade it"};
}

http::Headers LockClient::if_own() const {
  return http::Headers{{"X-Drumlin-If-Created", std::to_string(*token_)}};
}

Result<bool> LockClient::find_own_lock(Duration timeout) {
  DRUMLIN_ASSIGN(const Response got, send("GET", "", {}, timeout));
  holder_ = got.head.status == 200 ? got.body : "";
  if (holder_ != name_) return false;
  DRUMLIN_TRY(take_token(got));
  return true;
}

Result<bool> LockClient::try_acquire(Duration timeout) {
  token_.reset();
  const Instant now = api_.runtime().clock().now();
  const std::optional<Instant> earlier = unanswered_put_;
  unanswered_put_ = earlier.value_or(now);
  const auto put =
      send("PUT", ttl_query_, http::Headers{{"If-None-Match", "*"}, {"Content-Type", "text/plain"}},
           timeout);
  if (!put.is(Code::kUnavailable)) unanswered_put_ = earlier;
  DRUMLIN_TRY(put.status());
  if (put->head.status == 412) {
    confirmed_ = earlier.value_or(confirmed_);
    return find_own_lock(timeout);
  }
  DRUMLIN_TRY(take_token(*put));
  confirmed_ = now;
  return true;
}

Status LockClient::await_release(Duration max_wait) {
  const Duration wait = std::clamp<Duration>(max_wait, 1ms, kLongestLockWait);
  return send("GET", fmt::format("?wait={}ms", to_ms(wait)), http::Headers{{"If-None-Match", "*"}},
              wait + kLockWaitAnswerTime)
      .status();
}

Result<bool> LockClient::renew(Duration timeout) {
  const Instant now = api_.runtime().clock().now();
  DRUMLIN_ASSIGN(const Response patched, send("PATCH", ttl_query_, if_own(), timeout));
  if (patched.head.status / 100 != 2) return false;
  confirmed_ = now;
  return true;
}

Result<bool> LockClient::release(Duration timeout) {
  if (!token_) {
    if (!unanswered_put_) return true;
    DRUMLIN_ASSIGN(const bool own, find_own_lock(timeout));
    if (!own) return true;
  }
  const bool repeated = std::exchange(unanswered_delete_, true);
  DRUMLIN_ASSIGN(const Response deleted, send("DELETE", "", if_own(), timeout));
  return deleted.head.status / 100 == 2 || repeated;
}

}  // namespace drumlin::cli
