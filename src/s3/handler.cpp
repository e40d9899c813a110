#include "s3/handler.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "audit/policy_recorder.h"
#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/utc.h"
#include "http/date.h"
#include "runtime/spans.h"
#include "s3/access/actions.h"
#include "s3/body/checksum.h"
#include "s3/body/posted_form.h"
#include "s3/protocol/hoisted_headers.h"
#include "s3/protocol/version_id.h"
#include "s3/vendor/minio_request.h"

namespace drumlin::s3 {
namespace {

// For a request that finds all others at work.
constexpr Duration kTurn = 1s;
// For an answer that is ready but for what a bucket's rules add to it.
constexpr Duration kPatienceForRules = 1s;
// Bytes: a bucket and the longest key. Strangers can send more.
constexpr size_t kLoggedPath = 1200;

class ExchangeBody : public BodySource {
 public:
  explicit ExchangeBody(http::Exchange& exchange) : exchange_(exchange) {}
  Result<size_t> read(std::span<char> into) override { return exchange_.read_body(into); }

 private:
  http::Exchange& exchange_;
};

// Keeps what is read, so that the request can be run again.
class RepeatableBody : public BodySource {
 public:
  static constexpr uint64_t kMostBytes = 16 << 10;
  explicit RepeatableBody(BodySource& source) : source_(source) {}
  Result<size_t> read(std::span<char> into) override {
    if (at_ < kept_.size()) {
      const size_t n = kept_.copy(into.data(), into.size(), at_);
      at_ += n;
      return n;
    }
    DRUMLIN_ASSIGN(const size_t n, source_.read(into));
    kept_.append(into.data(), n);
    at_ += n;
    return n;
  }
  void rewind() { at_ = 0; }
  std::string_view kept() const { return kept_; }

 private:
  BodySource& source_;
  std::string kept_;
  size_t at_ = 0;
};

ErrorCode code_of(auth::AuthFailure failure, bool presigned) {
  using enum auth::AuthFailure;
  switch (failure) {
    case kMissing:
    case kExpired:
    case kInvalidDate:
    case kUnsignedHeaders:
      return ErrorCode::kAccessDenied;
    case kUnsupported:
      return ErrorCode::kInvalidRequest;
    case kMalformed:
    case kWrongRegion:
      return presigned ? ErrorCode::kAuthorizationQueryParametersError
                       : ErrorCode::kAuthorizationHeaderMalformed;
    case kUnknownAccessKey:
      return ErrorCode::kInvalidAccessKeyId;
    case kSignatureMismatch:
      return ErrorCode::kSignatureDoesNotMatch;
    case kTimeSkewed:
      return ErrorCode::kRequestTimeTooSkewed;
    case kMissingContentSha256:
      return ErrorCode::kInvalidRequest;
    case kTwoMechanisms:
    case kInvalidContentSha256:
      return ErrorCode::kInvalidArgument;
  }
  DRUMLIN_UNREACHABLE();
}

ErrorCode code_of_status(int status) {
  switch (status) {
    case 400:
      return ErrorCode::kBadRequest;
    case 408:
      return ErrorCode::kRequestTimeout;
    case 411:
      return ErrorCode::kMissingContentLength;
    case 413:
      return ErrorCode::kEntityTooLarge;
    case 414:
      return ErrorCode::kUriTooLong;
    case 431:
      return ErrorCode::kRequestHeaderSectionTooLarge;
    case 501:
      return ErrorCode::kNotImplemented;
    case 503:
      return ErrorCode::kSlowDown;
    case 505:
      return ErrorCode::kVersionNotSupported;
    default:
      return status < 500 ? ErrorCode::kBadRequest : ErrorCode::kInternalError;
  }
}

std::string_view path_of(std::string_view target) {
  return target.substr(0, target.find('?'));
}

std::string upper_hex(uint64_t value) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  std::string out;
  for (int shift = 60; shift >= 0; shift -= 4)
    out.push_back(kDigits[(value >> shift) & 15]);
  return out;
}

// To which a form is posted; empty if this is no such request, or one that is signed like others.
std::string bucket_of_form(const http::RequestHead& head) {
  if (head.method != "POST" || head.headers.has("Authorization")) return {};
  Outcome<Target> target = parse_target(head.target);
  if (!target.ok()) return {};
  for (std::string_view name :
       {"X-Amz-Algorithm", "X-Amz-Signature", "AWSAccessKeyId", "Signature"}) {
    if (target->query.has(name)) return {};
  }
  const Outcome<Operation> routed = route(head.method, *target);
  return routed.ok() && *routed == Operation::kPostObject ? std::move(target->bucket) : "";
}

// Refused for who asks or how it was signed: with the bucket's region in the answer a client can
// sign anew.
bool wants_region(const Error& error) {
  return info(error.code).status == 403 || error.code == ErrorCode::kAuthorizationHeaderMalformed ||
         error.code == ErrorCode::kAuthorizationQueryParametersError;
}

bool is_endless(const Outcome<Response>& outcome) {
  return outcome.ok() && outcome->stream != nullptr && !outcome->content_length;
}

std::vector<std::string_view> operation_names() {
  std::vector<std::string_view> out;
  for (size_t i = 0; i < kOperations; ++i)
    out.push_back(operation_name(static_cast<Operation>(i)));
  return out;
}

}  // namespace

S3Handler::S3Handler(Runtime& runtime, observe::Observer observer, store::Store& store,
                     Settings settings, std::shared_ptr<Shared> shared, GetFreeBytes free_bytes)
    : runtime_(runtime),
      observer_(observer),
      store_(store),
      settings_(std::move(settings)),
      shared_(shared != nullptr
                  ? std::move(shared)
                  : std::make_shared<Shared>(runtime, settings_,
                                             std::make_shared<identity::Shared>(observer.metrics))),
      free_bytes_(std::move(free_bytes)),
      authenticator_(runtime, store,
                     shared_->callers->root_or({settings_.access_key, settings_.secret_key}),
                     shared_->callers->providers),
      callers_(settings_, store, authenticator_),
      sts_(runtime, settings_, callers_, authenticator_, store, shared_->callers->providers),
      cors_(store, settings_.cors_origins),
      website_(store),
      verifier_{settings_.any_region ? "" : settings_.region, nullptr, settings_.presigned_v2,
                settings_.header_v2 ? auth::HeaderV2::kAccepted : auth::HeaderV2::kTurnedOff},
      ids_(runtime.random().stream("s3.request_ids")),
      metrics_(observer.metrics, {"drumlin_s3_requests_total", "drumlin_s3_request_seconds", "S3"},
               operation_names()),
      access_log_(runtime, observer, store, settings_) {}

WallTime S3Handler::now() const {
  return authenticator_.now();
}

Trace S3Handler::new_trace(http::Exchange* exchange) {
  Trace trace;
  trace.exchange = exchange;
  if (exchange != nullptr) {
    trace.from = exchange->client_address();
    trace.forwarded_tls = exchange->forwarded().tls;
    if (trace.forwarded_tls.value_or(true)) trace.tls_version = exchange->tls_version();
  }
  trace.request_id = upper_hex(ids_.next());
  std::string host(16, '\0');
  store_le(host.data(), ids_.next());
  store_le(host.data() + 8, ids_.next());
  trace.host_id = base64_encode(host);
  return trace;
}

void S3Handler::add_common(http::Headers& headers, const Trace& trace) {
  headers.append("x-amz-request-id", trace.request_id);
  headers.append("x-amz-id-2", trace.host_id);
  headers.append("Date", http::format_date(now()));
  headers.append("Server", "Drumlin");
}

// `verify` is given the lookup of secrets, which also finds out whose they are.
template <typename Verify>
Outcome<auth::Verified> S3Handler::identify(const Verify& verify, bool by_header,
                                            std::string_view token, auth::Principal& principal,
                                            Trace& trace) {
  const Instant deadline = after(runtime_.clock(), settings_.request_timeout);
  Callers::Found found;
  auth::VerifyResult result = callers_.verify(verify, token, deadline, found);
  trace.access_key = std::move(found.access_key);
  if (found.refused) return std::move(*found.refused);
  principal = std::move(found.who);
  if (auto* verified = std::get_if<auth::Verified>(&result)) {
    authenticator_.note_use(principal);
    return std::move(*verified);
  }
  const auth::AuthError& refused = std::get<auth::AuthError>(result);
  Error error(code_of(refused.failure, !by_header), refused.message);
  if (refused.failure == auth::AuthFailure::kWrongRegion) {
    return std::move(error).with("Region", settings_.region);
  }
  return error;
}

Outcome<auth::Verified> S3Handler::authenticate(const PathStyle& asked, auth::Principal& principal,
                                                Trace& trace) {
  const http::RequestHead& head = asked.head();
  std::vector<auth::HeaderView> views;
  views.reserve(head.headers.size());
  for (const http::Header& header : head.headers)
    views.push_back({header.name, header.value});
  const std::string_view date = head.headers.find("x-amz-date").value_or(head.headers.get("Date"));
  const auth::RequestView request{head.method, asked.sent_target(), views, http::parse_date(date),
                                  asked.bucket_in_host()};
  const bool by_header = head.headers.has("Authorization");
  const Parameters query = parse_query(cut(head.target, '?').second).value_or(Parameters());
  std::string_view token = head.headers.get(kSecurityTokenHeader);
  for (const auto& [name, value] : query) {
    if (!by_header && http::iequals(name, kSecurityTokenHeader)) token = value;
  }
  return identify(
      [&](const auth::SecretLookup& lookup) { return verifier_.verify(request, now(), lookup); },
      by_header, token, principal, trace);
}

Outcome<auth::Verified> S3Handler::authenticate(const PostedForm& form, auth::Principal& principal,
                                                Trace& trace) {
  DRUMLIN_S3_ASSIGN(const auth::SignedPolicy policy, form.signed_policy());
  return identify(
      [&](const auth::SecretLookup& lookup) { return verifier_.verify_policy(policy, lookup); },
      false, form.get(kSecurityTokenHeader), principal, trace);
}

Response S3Handler::serve_sts(const http::RequestHead& head, BodySource& body, Trace& trace) {
  const auto within_rate = [&](const auth::Principal& who) {
    trace.over_rate = !shared_->callers->rates.admit(runtime_, who, *trace.exchange);
    return !trace.over_rate;
  };
  RepeatableBody form(body);
  Sts::Answer answer = sts_.answer(
      head, form,
      {trace.request_id, now(), trace.from, trace.tls_version, trace.forwarded_tls, within_rate});
  trace.operation = Operation::kSecurityToken;
  trace.user = std::move(answer.user);
  trace.kind = answer.kind;
  trace.error = answer.error;
  trace.why = std::move(answer.why);
  trace.sts_action = std::move(answer.action);
  trace.access_key = std::move(answer.access_key);
  trace.resource = std::move(answer.resource);
  trace.related = std::move(answer.related);
  trace.changes = answer.changes;
  trace.details.token = std::move(answer.token);
  if (shared_->audit != nullptr && answer.changes == true) note_policies(head, form.kept(), trace);
  return std::move(answer.response);
}

// Gives the policy of a bucket all that it may ask about.
void S3Handler::inform(Caller& caller, const AdmissionRequest& asking) const {
  auth::Access& access = caller.access;
  if (!access.in.context) access.in.context = policy_context(asking, access.who, settings_);
}

Check S3Handler::admit(const auth::Principal& who, Trace& trace, Permits& turn) {
  trace.user = who.name;
  trace.kind = who.kind;
  trace.over_rate = !shared_->callers->rates.admit(runtime_, who, *trace.exchange);
  if (trace.over_rate)
    return Error(ErrorCode::kSlowDown, std::string(identity::RateLimits::kRefusal));
  if (shared_->audit != nullptr && shared_->audit->failing() && is_change(trace.exchange->head()))
    return Error(ErrorCode::kServiceUnavailable, std::string(audit::Log::kRefusal));
  return take_turn(turn);
}

Check S3Handler::take_turn(Permits& turn) {
  const Status taken = shared_->turns.acquire(runtime_, 1, after(runtime_.clock(), kTurn));
  if (!taken.ok()) return ErrorCode::kSlowDown;
  turn = Permits(shared_->turns, 1);
  return good();
}

Outcome<Response> S3Handler::serve_form(PostedForm& form, const std::string& bucket, Trace& trace,
                                        Permits& turn) {
  trace.operation = Operation::kPostObject;
  DRUMLIN_S3_TRY(refuse_unbuilt_headers(trace.operation, form.sent().headers));
  DRUMLIN_S3_TRY(form.open(bucket));
  trace.form_key = form.target().key;
  auth::Principal principal = auth::Principal::anonymous();
  auth::Verified verified;
  if (form.is_signed()) {
    DRUMLIN_S3_ASSIGN(verified, authenticate(form, principal, trace));
  }
  trace.action = "s3:PutObject";
  DRUMLIN_S3_TRY(admit(principal, trace, turn));
  DRUMLIN_S3_TRY(form.check_policy(now()));
  DRUMLIN_S3_TRY(form.declare_payload(verified));
  DRUMLIN_S3_TRY(refuse_unbuilt_headers(Operation::kPutObject, form.head().headers));
  const AdmissionRequest asking{trace.operation,   form.target(),      form.head().headers,
                                verified,          trace.from,         now(),
                                trace.tls_version, trace.forwarded_tls};
  DRUMLIN_S3_ASSIGN(Caller caller,
                    callers_.admit(std::move(principal), asking,
                                   after(runtime_.clock(), settings_.request_timeout)));
  inform(caller, asking);
  Context context{runtime_, store_, settings_, caller, shared_->intake, authenticator_};
  Outcome<Response> outcome =
      run(trace.operation, context, {form.head(), form.target(), verified, form, &form});
  if (outcome.ok()) trace.object_size = form.file_bytes();
  return outcome;
}

Outcome<Response> S3Handler::serve(const PathStyle& request, BodySource& body, Trace& trace,
                                   Permits& turn) {
  const http::RequestHead& sent = request.head();
  if (request.of_website() && sent.method != "OPTIONS") return serve_page(sent, body, trace, turn);
  if (const std::string bucket = bucket_of_form(sent); !bucket.empty()) {
    PostedForm form(sent, body);
    return serve_form(form, bucket, trace, turn);
  }
  if (sent.method == "OPTIONS") return answer_preflight(sent, trace, turn);
  if (Sts::is_for(sent)) {
    DRUMLIN_S3_TRY(admit({}, trace, turn));
    return serve_sts(sent, body, trace);
  }
  auth::Principal principal;
  const bool anonymous = is_anonymous(sent);
  if (anonymous) principal = auth::Principal::anonymous();
  DRUMLIN_S3_ASSIGN(const auth::Verified verified, anonymous
                                                       ? unsigned_request(sent.headers)
                                                       : authenticate(request, principal, trace));
  return serve_as(std::move(principal), verified, sent, body, trace, turn);
}

Outcome<Response> S3Handler::serve_as(auth::Principal who, const auth::Verified& verified,
                                      const http::RequestHead& sent, BodySource& body, Trace& trace,
                                      Permits& turn) {
  DRUMLIN_S3_TRY(admit(who, trace, turn));
  DRUMLIN_S3_ASSIGN(const Target named, parse_target(sent.target));
  DRUMLIN_S3_ASSIGN(const auto folded, with_hoisted_headers(sent, named));
  const http::RequestHead& given = folded.has_value() ? *folded : sent;
  DRUMLIN_S3_ASSIGN(const auto translated, translate_minio_request(given, named, verified, now()));
  const Target& target = translated ? translated->target : named;
  const http::RequestHead& whole = translated ? translated->head : given;
  DRUMLIN_S3_ASSIGN(const Operation routed, route(whole.method, target));
  trace.operation = with_source(routed, whole.headers);
  const auto reduced = without_meaningless_headers(trace.operation, whole);
  const http::RequestHead& head = reduced.has_value() ? *reduced : whole;
  DRUMLIN_S3_TRY(refuse_unbuilt_headers(trace.operation, head.headers));
  return perform(std::move(who), trace.operation, {head, target, verified, body}, trace);
}

Outcome<Response> S3Handler::perform(auth::Principal who, Operation operation,
                                     const Request& request, Trace& trace) {
  const AdmissionRequest asking{operation,         request.target,     request.head.headers,
                                request.auth,      trace.from,         now(),
                                trace.tls_version, trace.forwarded_tls};
  if (shared_->audit != nullptr) {
    trace.action = access_for({}, operation, request.target, request.head.headers).action.name();
    note_headers(request.head.headers, trace);
  }
  const auto admit = [&](auth::Principal principal) {
    return callers_.admit(std::move(principal), asking,
                          after(runtime_.clock(), settings_.request_timeout));
  };
  DRUMLIN_S3_ASSIGN(Caller caller, admit(std::move(who)));
  // Through another node the bucket may have got its first policy since this one looked, and that must
  // know more of the request: then it is tried again. A request with a body tells everything at
  // once, unless it is a small PUT, whose body is cheaper to keep.
  const bool keeps = operation == Operation::kPutObject && !caller.access.in.context &&
                     request.head.content_length.value_or(UINT64_MAX) <= RepeatableBody::kMostBytes;
  const bool outlasts_rules = operation == Operation::kListenBucketNotification ||
                              operation == Operation::kListenNotification;
  if ((request.head.has_body() && !keeps) || outlasts_rules) inform(caller, asking);
  RepeatableBody kept(request.body);
  const Request repeatable{request.head, request.target, request.auth, keeps ? kept : request.body};
  audit::PolicyRecorder recorder(store_, trace.details);
  store::Store& store = trace.action == "s3:PutBucketPolicy" ? recorder : store_;
  Context context{runtime_, store, settings_, caller, shared_->intake, authenticator_};
  context.as_of = &trace.as_of;
  runtime_.scheduler().join_cohort();
  Outcome<Response> outcome = carry_out(operation, context, repeatable, trace);
  const bool unavailable = !outcome.ok() && outcome.error().code == ErrorCode::kServiceUnavailable;
  if (unavailable && !caller.access.in.context) {
    DRUMLIN_S3_ASSIGN(Caller informed, admit(caller.access.who));
    const bool knows_more = informed.access.in.context != nullptr;
    caller = std::move(informed);
    kept.rewind();
    if (knows_more) outcome = carry_out(operation, context, repeatable, trace);
  }
  return callers_.discreet(std::move(outcome), caller, asking, context.deadline());
}

// Every error is a page, too.
Response S3Handler::serve_page(const http::RequestHead& head, BodySource& body, Trace& trace,
                               Permits& turn) {
  Target target;
  const PageRequest visit{head, target,
                          trace.forwarded_tls.value_or(settings_.tls) ? "https" : "http",
                          trace.request_id, trace.host_id};
  const auto show = [&](Page page) {
    trace.error = page.error;
    return std::move(page.response);
  };
  if (head.method != "GET" && head.method != "HEAD") {
    Error error(ErrorCode::kMethodNotAllowed);
    error.headers.append("Allow", "GET, HEAD");
    return show(error_page(visit, error));
  }
  trace.operation = head.method == "GET" ? Operation::kGetObject : Operation::kHeadObject;
  if (const Check check = take_turn(turn); !check.ok()) {
    return show(error_page(visit, check.error()));
  }
  // Without its query, which is for scripts of the page.
  Outcome<Target> named = parse_target(path_of(head.target));
  if (!named.ok()) return show(error_page(visit, named.error()));
  target = std::move(*named);
  const auth::Verified nobody;
  http::RequestHead plain;
  copy_client_headers(head.headers, plain.headers);
  const auto read = [&](const std::string& key, PageRead how) {
    const Target page{target.bucket, key, {}};
    const bool head_only = how == PageRead::kHead;
    plain.method = head_only ? "HEAD" : head.method;
    return perform(auth::Principal::anonymous(),
                   head_only ? Operation::kHeadObject : trace.operation,
                   {how == PageRead::kAsAsked ? head : plain, page, nobody, body}, trace);
  };
  return show(website_.answer(visit, read, after(runtime_.clock(), settings_.request_timeout)));
}

Outcome<Response> S3Handler::answer_preflight(const http::RequestHead& head, Trace& trace,
                                              Permits& turn) {
  trace.operation = Operation::kPreflight;
  DRUMLIN_S3_TRY(take_turn(turn));
  DRUMLIN_S3_ASSIGN(const Target target, parse_target(head.target));
  return cors_.preflight(head, target, after(runtime_.clock(), settings_.request_timeout));
}

// Errors need it, too: without it a script sees nothing of them. An answer that a cache may keep
// needs Vary even if the request has no Origin, or the cache would give it to scripts as well.
void S3Handler::add_cors(const http::RequestHead& head, const Trace& trace,
                         http::Headers& headers) {
  const bool cacheable = (head.method == "GET" || head.method == "HEAD") &&
                         trace.operation != Operation::kNone && trace.status < 500;
  // On the API port a bucket's rules would let other origins read with the user's cookie.
  if (trace.operation == Operation::kPreflight || trace.on_api_port) return;
  if (!cacheable && !head.headers.has("Origin")) return;
  // Without the key, which may be what the error is about.
  const std::string_view path = path_of(head.target);
  const Outcome<Target> target = parse_target(path.substr(0, path.find('/', 1)));
  if (!target.ok()) return;
  const bool missing = trace.error == info(ErrorCode::kNoSuchBucket).name;
  cors_.add_headers(head, missing ? "" : target->bucket, after(runtime_.clock(), kPatienceForRules),
                    headers);
}

Response S3Handler::error_response(const Error& error, const http::RequestHead& head,
                                   const Trace& trace) {
  Response response;
  response.status = info(error.code).status;
  response.headers = error.headers;
  response.headers.append("Content-Type", "application/xml");
  if (wants_region(error) && path_of(head.target) != "/") {
    response.headers.append("x-amz-bucket-region", settings_.region);
  }
  // Nothing but a length would tell the client of a HEAD about it.
  response.content_length = head.method == "HEAD" ? std::optional<uint64_t>(0) : std::nullopt;
  response.text = render(error, path_of(head.target), trace.request_id, trace.host_id);
  return response;
}

// Anybody may create a bucket that is named like the S3 endpoint. So unless the settings tell that
// endpoint's name, a path that names an existing bucket keeps its meaning.
std::string S3Handler::website_named_by_host(const http::RequestHead& head) {
  if ((head.method != "GET" && head.method != "HEAD") || !is_anonymous(head)) return {};
  const std::string host = foreign_host(head.headers.get("Host"), settings_);
  if (host.empty()) return {};
  // A redirect or the access log would give the token to the bucket's owner.
  if (head.target.contains("WebIdentityToken=") && Sts::is_for(head)) return {};
  const store::Call call = store::for_front(after(runtime_.clock(), kPatienceForRules));
  const auto website_of = [&](const std::string& bucket) {
    return store_.ask(store::GetBucketItem{bucket, std::string(kWebsiteItem)}, call);
  };
  if (settings_.domains.empty() && settings_.own_host.empty()) {
    const std::string_view path = path_of(head.target);
    const Outcome<Target> target = parse_target(path.substr(0, path.find('/', 1)));
    if (target.ok() && !target->bucket.empty() && !website_of(target->bucket).is(Code::kNotFound))
      return {};
  }
  const auto website = website_of(host);
  return website.ok() && !website->value.empty() ? host : "";
}

void S3Handler::handle(http::Exchange& exchange) {
  Trace trace = new_trace(&exchange);
  Permits turn;  // until the answer has left
  ExchangeBody body(exchange);
  const PathStyle request(exchange.head(), settings_, website_named_by_host(exchange.head()));
  Outcome<Response> outcome = serve(request, body, trace, turn);
  if (is_endless(outcome)) turn = Permits();
  answer(exchange, request.head(), std::move(outcome), trace);
}

void S3Handler::handle_as(http::Exchange& exchange, std::string target, auth::Principal who,
                          std::string access_key, oidc::TokenNote token) {
  Trace trace = new_trace(&exchange);
  trace.on_api_port = true;
  trace.access_key = std::move(access_key);
  trace.details.token = std::move(token);
  http::RequestHead head = exchange.head();
  head.target = std::move(target);
  for (const std::string_view name : {"Authorization", "Cookie", "x-drumlin-csrf"})
    head.headers.remove(name);
  head.headers.remove(kSecurityTokenHeader);
  Permits turn;
  ExchangeBody body(exchange);
  const Outcome<auth::Verified> verified = unsigned_request(head.headers);
  Outcome<Response> outcome = verified.ok()
                                  ? serve_as(std::move(who), *verified, head, body, trace, turn)
                                  : Outcome<Response>(verified.error());
  if (is_endless(outcome)) turn = Permits();
  answer(exchange, head, std::move(outcome), trace);
}

// A body that breaks off in the middle ends its connection: the client got less than it was
// promised.
Status S3Handler::send(http::Exchange& exchange, http::ResponseHead head, Response& response) {
  if (response.stream == nullptr)
    return exchange.respond(std::move(head), response.body(), response.blob.origin());
  if (!response.content_length) return send_endless(exchange, head, *response.stream);
  uint64_t left = *response.content_length;
  DRUMLIN_TRY(exchange.begin(std::move(head), left));
  for (Blob piece = std::move(response.first); left > 0;) {
    DRUMLIN_TRY(exchange.write(piece.view(), piece.origin()));
    left -= piece.size();
    if (left == 0) break;
    piece = Blob();  // its memory is not reserved twice
    DRUMLIN_ASSIGN(piece, response.stream->next());
  }
  return exchange.finish();
}

Status S3Handler::send_endless(http::Exchange& exchange, const http::ResponseHead& head,
                               BodyStream& stream) {
  DRUMLIN_TRY(exchange.begin_chunked(head));
  DRUMLIN_TRY(exchange.flush());
  while (!exchange.stopping()) {
    const auto piece = stream.next();
    if (!piece.ok()) break;
    if (!piece->empty()) DRUMLIN_TRY(exchange.write(piece->view()));
  }
  return exchange.finish();
}

void S3Handler::answer(http::Exchange& exchange, const http::RequestHead& asked,
                       Outcome<Response> outcome, Trace& trace) {
  // What fails before the first byte is an error like any other.
  if (outcome.ok() && outcome->stream != nullptr && outcome->content_length) {
    auto first = outcome->stream->next();
    if (first.ok()) {
      outcome->first = std::move(*first);
    } else {
      outcome = stored_body_error(first.status());
    }
  }
  if (!outcome.ok()) {
    trace.error = info(outcome.error().code).name;
    trace.why = outcome.error().why;
    Error error = outcome.error();
    // For the console. The reason of a denial is kept back: it may quote the policies of others.
    if (trace.on_api_port && info(error.code).status >= 500 && !trace.why.empty())
      error = std::move(error).with("Reason", observe::json_safe(trace.why));
    outcome = error_response(error, asked, trace);
  }
  Response& response = *outcome;
  trace.status = response.status;
  if (!trace.object_size) trace.object_size = object_size(trace.operation, asked, response);
  trace.deleted = std::move(response.deleted);
  if (shared_->audit != nullptr) trace.details.version = response.headers.get(kVersionIdHeader);
  http::ResponseHead head;
  head.status = response.status;
  head.headers = std::move(response.headers);
  add_common(head.headers, trace);
  if (trace.as_of != WallTime()) head.headers.append(store::kAsOfHeader, rfc3339(trace.as_of));
  add_cors(asked, trace, head.headers);
  if (asked.method == "HEAD") head.content_length = response.content_length;
  if (is_recorded(runtime_) && !is_endless(outcome))
    describe_request(runtime_, summary_of(asked, trace));
  const ScopedSpan span(runtime_, "send answer");
  const Status sent = send(exchange, std::move(head), response);
  if (!sent.ok() && trace.error.empty()) trace.error = "ClientGone";
  record(exchange, asked, trace);
}

void S3Handler::record(const http::Exchange& exchange, const http::RequestHead& asked,
                       const Trace& trace) {
  const Duration took = runtime_.clock().now() - exchange.started();
  metrics_.record(static_cast<size_t>(trace.operation), trace.status, took);
  access_log_.add({asked, trace.operation, trace.kind, trace.user, trace.from, trace.request_id,
                   trace.host_id, trace.status, trace.error, exchange.body_sent(),
                   trace.object_size, took, trace.form_key, trace.deleted});
  if (shared_->audit != nullptr) add_to_audit_log(*shared_->audit, asked, trace, now());
  const observe::Level level =
      trace.error.empty() || trace.over_rate ? observe::Level::kDebug : observe::Level::kInfo;
  if (!observer_.log.enabled(level)) return;
  const std::string peer = exchange.describe_client();
  // The path only: a presigned query holds a signature.
  observer_.log.write(level, "s3", "request",
                      {{"request_id", trace.request_id},
                       {"peer", peer},
                       {"user", trace.user},
                       {"operation", operation_name(trace.operation)},
                       {"method", asked.method},
                       {"path", path_of(asked.target).substr(0, kLoggedPath)},
                       {"status", trace.status},
                       {"error", trace.error},
                       {"why", trace.why},
                       {"sent", exchange.body_sent()},
                       {"us", to_us(took)}});
}

void S3Handler::http_error(int status, std::string_view reason, http::ResponseHead& head,
                           std::string& body) {
  Trace trace = new_trace();
  trace.status = status;
  const Error error(code_of_status(status), std::string(reason));
  head.status = status;
  head.headers = error.headers;
  head.headers.append("Content-Type", "application/xml");
  add_common(head.headers, trace);
  body = render(error, "/", trace.request_id, trace.host_id);
  observer_.log.info("s3", "request refused by http",
                     {{"request_id", trace.request_id}, {"status", status}, {"reason", reason}});
}

}  // namespace drumlin::s3
