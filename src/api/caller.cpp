#include "api/caller.h"

#include "auth/authorization.h"
#include "auth/basic.h"
#include "base/hash/digest.h"
#include "http/cookies.h"
#include "identity/policy_context.h"

namespace drumlin::api {
namespace {

constexpr std::string_view kWrongCredentials =
    "no credentials, or wrong ones: send HTTP Basic with the access key and the secret key of a "
    "user, or of the configuration; both must be enabled, and the key must not have expired";

// An error of the authenticator as one of find_caller().
Status as_refusal(const Status& failed) {
  if (failed.is(Code::kNotFound)) return {Code::kNotFound, std::string(kWrongCredentials)};
  if (failed.is(Code::kInvalidArgument) || failed.is(Code::kFailedPrecondition))
    return {Code::kNotFound, failed.message()};
  if (failed.is(Code::kPermissionDenied)) return failed;
  return failed.with_context("the caller cannot be identified now");
}

Result<Caller> by_key(const http::RequestHead& request, identity::Authenticator& authenticator,
                      Instant deadline, RequestNote& note) {
  auto sent = auth::parse_basic(request.headers.get("Authorization"));
  if (!sent) return Status(Code::kNotFound);
  DRUMLIN_ASSIGN(auto key, authenticator.find_key(
                               *sent, request.headers.get("x-amz-security-token"), deadline));
  note.access_key = std::move(sent->access_key);
  if (!constant_time_equal(sent->secret_key, key.secret)) return Status(Code::kNotFound);
  authenticator.note_use(key.who);
  return Caller{std::move(key.who)};
}

Result<Caller> by_bearer(std::string_view token, identity::Authenticator& authenticator,
                         Instant deadline, RequestNote& note) {
  if (authenticator.providers() == nullptr) return Status(Code::kNotFound);
  DRUMLIN_ASSIGN(const auth::Session session,
                 authenticator.session_of_bearer(token, deadline, note.details.token));
  DRUMLIN_ASSIGN(auth::Principal who, authenticator.principal_of(session, deadline));
  return Caller{std::move(who)};
}

// SameSite does not keep pages on the S3 port from sending the cookie: they are the same site.
Result<Caller> by_cookie(const http::RequestHead& request, const Settings& settings,
                         identity::Authenticator& authenticator, Instant deadline,
                         RequestNote& note) {
  const auto cookie = http::only_cookie(request.headers, kSessionCookie);
  auto session = cookie ? authenticator.tokens().open(*cookie, auth::SessionTokens::Use::kCookie)
                        : std::nullopt;
  if (!session) return Status(Code::kNotFound);
  note.access_key = session->access_key;
  DRUMLIN_ASSIGN(auth::Principal who, authenticator.principal_of(*session, deadline));
  note.set_user(who);
  // Any page can open a WebSocket, and read from it.
  if (is_from_other_origin(request, settings) || request.headers.has("Upgrade")) {
    return Status(Code::kPermissionDenied,
                  "the session cookie is not accepted from other origins, nor for WebSockets");
  }
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (!reads &&
      !constant_time_equal(request.headers.get(kCsrfHeader), csrf_token(authenticator, *session))) {
    return Status(Code::kPermissionDenied,
                  "a change with the session cookie needs the header x-drumlin-csrf, with the "
                  "csrf_token of GET /v1/session");
  }
  return Caller{std::move(who), /*by_cookie=*/true};
}

}  // namespace

std::string csrf_token(const identity::Authenticator& authenticator, const auth::Session& session) {
  return hex(hmac_sha256(authenticator.tokens().secret_key_of(session), "csrf"));
}

bool is_from_other_origin(const http::RequestHead& request, const Settings& settings) {
  if (const auto site = request.headers.find("Sec-Fetch-Site"))
    return *site == "same-site" || *site == "cross-site";
  // Browsers send that header only over https, and to loopback addresses.
  const auto origin = request.headers.find("Origin");
  if (!origin || http::iequals(*origin, settings.api_url)) return false;
  const size_t scheme_end = origin->find("://");
  return scheme_end == std::string_view::npos ||
         !http::iequals(origin->substr(scheme_end + 3), request.headers.get("Host"));
}

Result<Caller> find_caller(const http::Exchange& exchange, const Settings& settings,
                           identity::Authenticator& authenticator, Instant deadline,
                           RequestNote& note) {
  const http::RequestHead& request = exchange.head();
  const std::string_view sent = request.headers.get("Authorization");
  const auto bearer = auth::token_of(sent, "bearer");
  auto caller = [&]() -> Result<Caller> {
    if (sent.empty()) return by_cookie(request, settings, authenticator, deadline, note);
    if (!bearer) return by_key(request, authenticator, deadline, note);
    if (auth::verify_bearer(sent, settings.metrics_token))
      return Caller{auth::Principal::metrics()};
    return by_bearer(*bearer, authenticator, deadline, note);
  }();
  if (!caller.ok()) return as_refusal(caller.status());
  caller->who.address = exchange.client_address();
  note.set_user(caller->who);
  return caller;
}

Result<auth::Principal> confirm_caller(const auth::Principal& who,
                                       identity::Authenticator& authenticator, Instant deadline) {
  auto now = authenticator.confirm(who, deadline);
  return now.ok() ? now : as_refusal(now.status());
}

Status translate_caller_error(const RouteCall& call, const Status& outcome,
                              bool metrics_token_would_do) {
  if (!outcome.is(Code::kNotFound)) return call.translate(outcome);
  const http::Headers& sent = call.exchange.head().headers;
  // The challenge "Basic" would make the browser show its own prompt over the console.
  if (sent.has(kCsrfHeader) || sent.get("Referer").ends_with("/console/"))
    call.error.headers.append("WWW-Authenticate", "Bearer realm=\"drumlin\"");
  return call.refuse(
      401, "Unauthorized",
      outcome.message() + (metrics_token_would_do ? ", or Bearer with auth.metrics_token" : ""));
}

std::shared_ptr<const auth::PolicyContext> policy_context(const http::Exchange& exchange,
                                                          const auth::Principal& who,
                                                          const Settings& settings, WallTime now) {
  return identity::policy_context(exchange, who,
                                  {settings.root.access_key, settings.region, settings.tls}, now);
}

}  // namespace drumlin::api
