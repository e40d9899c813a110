#include "transfer/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "auth/sigv4.h"
#include "base/backoff.h"
#include "base/hash/digest.h"
#include "base/text/uri.h"
#include "transfer/text.h"
#include "transfer/web_identity.h"
#include "transfer/workers.h"
#include "xml/element.h"

namespace drumlin::transfer {
namespace {

constexpr size_t kMaxResponseBytes = 32 << 20;
constexpr Duration kCompletionTime = 120s;  // at least, for CompleteMultipartUpload
constexpr Duration kMaxPause = 6s;
constexpr Duration kMaxSharedPause = 1s;  // unless the server names a time
constexpr int kAttemptsIfUnknown = 3;
constexpr int kAttemptsIfThrottled = 8;
constexpr int kMaxCorrections = 4;  // of the route or the keys, in one request
constexpr size_t kMaxPostponed = 1000;

bool succeeded(const Request& request, const Response& response) {
  if (response.head.status / 100 != 2) return false;
  // CompleteMultipartUpload and copies can fail after they have sent the status 200.
  const bool can_fail_late = request.method == "POST" || request.headers.has("x-amz-copy-source");
  return !can_fail_late || !parse_xml(response.body, "Error").ok();
}

// Decides whether a request that has failed is repeated, and when.
class Retries {
 public:
  Retries(const Clock& clock, Rng& jitter, Duration persistence)
      : clock_(clock), jitter_(jitter), persistence_(persistence) {}

  // Nothing: it is given up.
  std::optional<Duration> pause_after(const Refusal& refusal, int attempts) {
    if (!refusal.failure.is(Code::kUnavailable) && !refusal.failure.is(Code::kIo))
      return std::nullopt;
    if (failures_++ == 0) persists_until_ = after(clock_, persistence_);
    if (refusal.is_throttled) ++throttled_;
    const bool has_attempts =
        failures_ - throttled_ < attempts && throttled_ < std::max(attempts, kAttemptsIfThrottled);
    if (!has_attempts && clock_.now() >= persists_until_) return std::nullopt;
    const Duration pause = backoff_.next();
    return std::max(refusal.retry_after, jitter_.duration_between(pause / 2, pause));
  }

 private:
  const Clock& clock_;
  Rng& jitter_;
  const Duration persistence_;
  Backoff backoff_{kMaxPause};
  Instant persists_until_{};
  int failures_ = 0;
  int throttled_ = 0;
};

}  // namespace

void add_parameter(std::string& query, std::string_view name, std::string_view value) {
  if (value.empty()) return;
  if (!query.empty()) query += '&';
  query.append(name).append("=").append(percent_encode(value, /*keep_slash=*/false));
}

Client::Client(Runtime& runtime, Remote remote)
    : runtime_(runtime),
      remote_(std::move(remote)),
      connections_(runtime, remote_),
      jitter_(runtime.random().stream("transfer back-off")) {}

std::string Client::url() const {
  return Url{remote_.endpoint, remote_.is_https()}.to_string();
}

void Client::add_request_id(http::Headers& headers) {
  std::array<char, 16> id{};
  runtime_.secure_random(id);
  headers.set("x-drumlin-request-id", hex(std::string_view(id.data(), id.size())));
}

Route Client::route_of(const std::string& bucket) const {
  const auto found = buckets_.find(bucket);
  if (found != buckets_.end()) return found->second.route;
  return {remote_.endpoint, remote_.region, remote_.virtual_hosts};
}

Client::Bucket& Client::state_of(const std::string& bucket) {
  return buckets_.try_emplace(bucket, Bucket{route_of(bucket)}).first->second;
}

Result<Keys> Client::keys(Instant deadline) {
  if (remote_.web_identity) return remote_.web_identity->keys(deadline);
  return Keys{remote_.credentials, remote_.session_token};
}

http::RequestHead Client::signed_head(const Request& request, const Route& route, const Keys& keys,
                                      std::string_view body_sha256) const {
  const bool is_key_value = remote_.api == Remote::Api::kKeyValue;
  http::RequestHead head;
  head.method = request.method;
  if (is_key_value) head.target = request.bucket.empty() ? "/v1/kv" : "/v1/kv/";
  if (!route.virtual_hosts) head.target += percent_encode(request.bucket, /*keep_slash=*/false);
  if (!request.key.empty())
    head.target += (route.virtual_hosts ? "" : "/") + percent_encode(request.key);
  if (!request.query.empty()) head.target += '?' + request.query;
  head.headers = request.headers;
  head.headers.set("Host", Url{route.endpoint_for(request.bucket), remote_.is_https()}.host());
  if (is_key_value)
    head.headers.set("Authorization", "Basic " + base64_encode(remote_.basic_credentials()));
  if (!is_s3()) return head;
  if (!keys.session_token.empty()) head.headers.set("x-amz-security-token", keys.session_token);
  std::vector<auth::HeaderView> views;
  for (const http::Header header : head.headers) {
    // The front ends of some providers rewrite it.
    if (!http::iequals(header.name, "Accept-Encoding"))
      views.push_back({header.name, header.value});
  }
  const auth::Signed signature = auth::sign({head.method, head.target, views}, keys.credentials,
                                            route.region, runtime_.clock().wall(), body_sha256);
  head.headers.append("x-amz-date", signature.amz_date);
  head.headers.append("x-amz-content-sha256", signature.content_sha256);
  head.headers.append("Authorization", signature.authorization);
  return head;
}

Result<Response> Client::attempt(const Request& request, const Route& route, const Keys& keys,
                                 std::string_view body_sha256) {
  http::Client::Options options;
  options.max_response_bytes = kMaxResponseBytes;
  options.head_deadline = request.deadline;
  options.silence = request.silence != Duration() ? request.silence : remote_.silence;
  if (request.method == "POST" && is_s3())
    options.silence = std::max(options.silence, kCompletionTime);
  options.sink = request.sink;
  return connections_.send(route.endpoint_for(request.bucket),
                           signed_head(request, route, keys, body_sha256), request.body,
                           std::move(options));
}

// Keys may be limited to a prefix, so it lists what the request is about.
Result<Response> Client::list_one(const Request& request, const Route& route, const Keys& keys) {
  Request list{"GET", request.bucket, {}, "list-type=2&max-keys=1"};
  add_parameter(list.query, "prefix", request.key);
  if (request.key.empty() && request.query.starts_with("list-type=")) list.query = request.query;
  list.deadline = request.deadline;
  return attempt(list, route, keys, hex(sha256("")));
}

// Whether a listing by this route is about the bucket. It corrects the route's region and endpoint.
// Fails if the server gives no definite answer.
Result<bool> Client::finds_bucket(const Request& request, Route& route, const Keys& keys) {
  for (int corrections = 0; corrections < kMaxCorrections; ++corrections) {
    const auto answer = list_one(request, route, keys);
    if (!answer.ok()) return no_answer(request, route, answer.status());
    if (answer->head.status == 200) return parse_xml(answer->body, "ListBucketResult").ok();
    const Refusal refusal = Refusal::of(url(), "GET", *answer, runtime_.clock().wall());
    if (refusal.failure.is(Code::kUnavailable) || refusal.failure.is(Code::kIo))
      return refusal.failure;
    const Route next = route_after(route, remote_.is_https(), request.bucket, refusal);
    if (next == route || !may_follow(remote_.endpoint, next))
      return !route.virtual_hosts && refusal.code == "NoSuchBucket";
    route = next;
  }
  return false;
}

// A server that knows no virtual hosts would take the key for a bucket, so only a listing is tried.
void Client::try_virtual_hosts(const Request& request, Route route, const Keys& keys) {
  route.virtual_hosts = true;
  if (host_kind(route.endpoint.host) != HostKind::kName ||
      host_kind(route.endpoint_for(request.bucket).host) != HostKind::kName ||
      route.endpoint_for(request.bucket) == route.endpoint) {
    return;
  }
  const Result<bool> found = finds_bucket(request, route, keys);
  Bucket& state = state_of(request.bucket);
  if (found.ok()) state.is_style_known = true;
  if (found.ok() && *found) state.route = route;
}

// The host of a bucket accepts paths too, but takes the bucket's name for a part of the key. So the
// style must be known before any other request.
Status Client::settle_style(const Request& request, const Keys& keys) {
  if (!is_s3() || !remote_.may_be_bucket_host || remote_.virtual_hosts || request.bucket.empty() ||
      !remote_.endpoint.host.starts_with(request.bucket + ".") ||
      state_of(request.bucket).is_style_known) {
    return {};
  }
  for (const bool virtual_hosts : {false, true}) {
    Route route{remote_.endpoint, route_of(request.bucket).region, virtual_hosts};
    DRUMLIN_ASSIGN(const bool found, finds_bucket(request, route, keys));
    if (!found) continue;
    state_of(request.bucket) = {route, /*is_style_known=*/true};
    return {};
  }
  return {Code::kPermissionDenied,
          fmt::format("{} does not list the bucket {}: check the keys, and allow s3:ListBucket",
                      url(), printable(request.bucket))};
}

// Fails for a redirect that is not followed.
Status Client::learn_route(const Request& request, const Route& used, const Keys& keys,
                           Refusal refusal) {
  if (!is_s3() || route_of(request.bucket) != used) return {};
  const bool https = remote_.is_https();
  // Without a document, the answer does not name the endpoint.
  if (refusal.is_redirect && request.method == "HEAD" && refusal.endpoint.empty()) {
    if (const auto listed = list_one(request, used, keys); listed.ok())
      refusal.endpoint = Refusal::of({}, "GET", *listed, runtime_.clock().wall()).endpoint;
  }
  const Route next = route_after(used, https, request.bucket, refusal);
  if (next != used && may_follow(remote_.endpoint, next)) {
    state_of(request.bucket).route = next;
    if (!refusal.is_redirect) remote_.region = next.region;
    return {};
  }
  if (refusal.is_redirect) {
    const std::string place =
        next.endpoint != used.endpoint ? Url{next.endpoint, https}.to_string() : refusal.endpoint;
    return {Code::kInvalidArgument,
            fmt::format("{} redirects to {}. Keys follow only to another region of that name: give "
                        "the endpoint of the bucket",
                        url(), place.empty() ? "a place that it does not name" : printable(place))};
  }
  const bool may_be_style =
      refusal.failure.is(Code::kPermissionDenied) || refusal.failure.is(Code::kInvalidArgument);
  if (may_be_style && !request.bucket.empty() && !used.virtual_hosts &&
      !state_of(request.bucket).is_style_known) {
    try_virtual_hosts(request, used, keys);
  }
  return {};
}

Status Client::no_answer(const Request& request, const Route& used, const Status& why) {
  if (why.is(Code::kTooLarge))
    return {Code::kInvalidArgument, url() + " sends more than 32 MiB in one answer"};
  // The redirect may have been a temporary one.
  state_of(request.bucket).route.endpoint = remote_.endpoint;
  return {Code::kUnavailable,
          fmt::format("no answer from {} ({}): check that the server runs, and its address, "
                      "protocol and certificate",
                      Url{used.endpoint_for(request.bucket), remote_.is_https()}.to_string(),
                      why.message())};
}

Status Client::await_turn(Instant until, Instant deadline) {
  until = std::max(until, paused_until_);
  if (until <= runtime_.clock().now()) return {};
  if (until < deadline && runtime_.sleep_until(until, remote_.stopping).ok()) return {};
  return {Code::kUnavailable, url() + " has asked for a pause"};
}

Result<Response> Client::send(const Request& given, std::string* error_code) {
  std::string body_sha256;
  compute(runtime_, given.body.size(), [&] { body_sha256 = hex(sha256(given.body)); });
  Request request = given;
  bool has_passed_bytes = false;
  if (given.sink) {
    request.sink = [&](const http::ResponseHead& head, std::string_view piece) {
      has_passed_bytes = true;
      return given.sink(head, piece);
    };
  }
  Retries retries(runtime_.clock(), jitter_, request.persistence);
  DRUMLIN_TRY(await_turn({}, request.deadline));
  for (int corrections = 0;;) {
    DRUMLIN_ASSIGN(const Keys keys, this->keys(request.deadline));
    if (Refusal unsettled{settle_style(request, keys)}; !unsettled.failure.ok()) {
      const std::optional<Duration> pause = retries.pause_after(unsettled, kAttemptsIfUnknown);
      if (pause && await_turn(after(runtime_.clock(), *pause), request.deadline).ok()) continue;
      return unsettled.failure;
    }
    if (request.guard) DRUMLIN_TRY(request.guard());
    const Route route = route_of(request.bucket);
    auto response = attempt(request, route, keys, body_sha256);
    Refusal refusal;
    if (response.ok()) {
      server_ = response->head.headers.get("Server");
      if (succeeded(request, *response)) {
        state_of(request.bucket).is_style_known = true;
        return response;
      }
      refusal = Refusal::of(url(), request.method, *response, runtime_.clock().wall());
      if (error_code != nullptr) *error_code = refusal.code;
      DRUMLIN_TRY(learn_route(request, route, keys, refusal));
      const bool renews = remote_.web_identity && refusal.code == "ExpiredToken";
      if (renews) remote_.web_identity->discard(keys);
      if ((renews || route_of(request.bucket) != route) && corrections++ < kMaxCorrections)
        continue;
    } else {
      refusal.failure = no_answer(request, route, response.status());
    }
    const int attempts = connections_.has_answered()
                             ? remote_.attempts
                             : std::min(remote_.attempts, kAttemptsIfUnknown);
    const std::optional<Duration> pause = retries.pause_after(refusal, attempts);
    if (!pause || has_passed_bytes) return refusal.failure;
    if (refusal.is_throttled) {
      const Duration shared = std::max(refusal.retry_after, std::min(*pause, kMaxSharedPause));
      paused_until_ = std::max(paused_until_, after(runtime_.clock(), shared));
    }
    if (!await_turn(after(runtime_.clock(), *pause), request.deadline).ok()) return refusal.failure;
  }
}

void Client::postpone(Request request) {
  DRUMLIN_CHECK(request.body.empty());
  if (postponed_.size() == kMaxPostponed) postponed_.pop_front();
  postponed_.push_back(std::move(request));
}

void Client::send_postponed() {
  while (!postponed_.empty()) {
    Request request = std::move(postponed_.front());
    postponed_.pop_front();
    if (is_outage(send(request).status())) return postpone(std::move(request));
  }
}

Status Client::put_document(const std::string& bucket, const std::string& key,
                            const std::string& query, std::string_view document) {
  const std::string digest = base64_encode(as_view(md5(document)));
  return send({"PUT", bucket, key, query, {{"Content-MD5", digest}}, document}).status();
}

Status Client::ensure_bucket(const std::string& bucket, const std::string& query) {
  // Creating a bucket that exists would reset its access control list.
  const Request probe{"GET", bucket, "", is_s3() ? "max-keys=1" : "limit=1"};
  const auto found = send(probe);
  if (!found.is(Code::kNotFound)) return found.status();
  std::string body;
  if (const std::string region = route_of(bucket).region; is_s3() && region != "us-east-1")
    body = xml_element("CreateBucketConfiguration", xml_text("LocationConstraint", region));
  const auto created = send({"PUT", bucket, "", query, {}, body});
  return created.is(Code::kAlreadyExists) && send(probe).ok() ? Status() : created.status();
}

Result<std::unique_ptr<Stream>> Client::open_stream(const Request& request) {
  DRUMLIN_CHECK(is_s3());
  DRUMLIN_ASSIGN(const Keys keys, this->keys(request.deadline));
  const Route route = route_of(request.bucket);
  return connections_.open(route.endpoint_for(request.bucket),
                           signed_head(request, route, keys, hex(sha256(""))));
}

}  // namespace drumlin::transfer
