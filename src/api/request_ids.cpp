#include "api/request_ids.h"

#include <algorithm>
#include <utility>

#include "api/answers.h"
#include "base/codec.h"
#include "store/request_digest.h"

namespace drumlin::api {
namespace {

// A retry waits for the first attempt's response until that attempt is this old.
constexpr Duration kAwaitAnswer = 2s;
constexpr Duration kAnswerPoll = 50ms;

// What identifies the request. Parameters that its route ignores may differ between attempts.
std::string content_of(const http::RequestHead& head, const CheckedRequest& request) {
  std::string out;
  Writer writer(out);
  writer.bytes(head.method);
  writer.bytes(cut(head.target, '?').first);
  writer.bytes(request.body);
  Parameters parameters = parameters_of(head.target);
  std::ranges::sort(parameters);
  for (const auto& [name, value] : parameters) {
    if (!request.route->takes(name)) continue;
    writer.bytes(name);
    writer.bytes(value);
  }
  return out;
}

std::string encode_answer(int status, std::string_view body) {
  std::string out;
  Writer(out).u32(static_cast<uint32_t>(status));
  return out.append(body);
}

std::pair<int, std::string_view> decode_answer(std::string_view kept) {
  Reader reader(kept);
  const auto status = static_cast<int>(reader.u32());
  return {status, reader.rest()};
}

}  // namespace

shard::RequestDigest name_for(uint64_t user, std::string_view kind, std::string_view name,
                              std::string_view content) {
  return store::digest_of({"user " + std::to_string(user), name, kind, {}, {}, content}, {});
}

std::string bytes_of(shard::RequestDigest digest) {
  std::string out;
  Writer writer(out);
  writer.u64(digest.high);
  writer.u64(digest.low);
  return out;
}

Status id_in_use() {
  return {Code::kAlreadyExists,
          "nothing was done: this x-drumlin-request-id was used for another request; give each "
          "write a new id"};
}

Result<std::string> RequestIds::remember(shard::RequestDigest name, std::string text) const {
  DRUMLIN_ASSIGN(const Blob first, store_.ask(store::Remember{name, std::move(text)},
                                              store::for_front(after(runtime_.clock(), timeout_))));
  return std::string(first.view());
}

Result<std::string> RequestIds::bind(uint64_t user, std::string_view id,
                                     shard::RequestDigest request, std::string_view note) const {
  const std::string digest = bytes_of(request);
  const auto first = remember(name_for(user, "request id", id), digest + std::string(note));
  // Whether the id is bound or not, the write itself has not begun.
  if (first.is(Code::kOutcomeUnknown)) return Status(Code::kUnavailable, first.status().message());
  DRUMLIN_TRY(first.status());
  if (first->starts_with(digest)) return first->substr(digest.size());
  return id_in_use();
}

// Returns an empty string if no answer is stored for the request in time.
Result<std::string> RequestIds::await_answer(shard::RequestDigest name, WallTime began) const {
  const Duration age = std::clamp(runtime_.clock().wall() - began, Duration(), kAwaitAnswer);
  const Instant end = after(runtime_.clock(), kAwaitAnswer - age);
  for (;;) {
    DRUMLIN_ASSIGN(std::string kept, remember(name, {}));
    if (!kept.empty() || runtime_.clock().now() >= end) return kept;
    DRUMLIN_TRY(runtime_.sleep_for(kAnswerPoll));
  }
}

Result<Response> RequestIds::serve(
    const RouteCall& call, const CheckedRequest& request, uint64_t user,
    const std::function<Result<Response>(const Attempt&)>& handle) const {
  http::Exchange& exchange = call.exchange;
  const std::string_view id = exchange.head().headers.get(store::kRequestIdHeader);
  if (id.empty() || request.route == nullptr || !request.route->is(Route::kKeepsAnswer))
    return handle({});
  const auto name = name_for(user, "answer", id, content_of(exchange.head(), request));
  std::string note = runtime_.secure_bytes(Attempt::kRandomBytes);
  Writer(note).i64(unix_nanos(runtime_.clock().wall()));
  const auto first = bind(user, id, name, note);
  DRUMLIN_TRY(call.translate(first.status(), {kAlreadyUsed}));
  const Attempt attempt{first->substr(0, Attempt::kRandomBytes), *first != note};
  if (attempt.repeated) {
    Reader rest(std::string_view(*first).substr(attempt.random.size()));
    DRUMLIN_ASSIGN(const std::string kept, await_answer(name, WallTime(Duration(rest.i64()))));
    const auto [status, body] = decode_answer(kept);
    if (!kept.empty()) return text_response(std::string(body), status);
  }
  // Store the response before sending it, or a quick retry could miss it.
  exchange.before_response([this, name](int& status, std::string& body) {
    if (status >= 500) return;  // a retry may succeed
    const auto kept = remember(name, encode_answer(status, body));
    if (kept.ok()) std::tie(status, body) = decode_answer(*kept);
  });
  return handle(attempt);
}

}  // namespace drumlin::api
