#include "api/browser/session.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "api/answers.h"
#include "api/json_reader.h"
#include "base/hash/digest.h"
#include "base/tenant.h"
#include "base/text/text.h"
#include "base/text/utc.h"
#include "console/assets.h"
#include "http/cookies.h"

namespace drumlin::api {
namespace {

constexpr std::string_view kConsolePath = "/console/";
constexpr std::string_view kCallbackPath = "/v1/session/callback";
constexpr std::string_view kSignInCookie = "drumlin-sign-in";
constexpr Duration kSignInLifetime = 10min;
constexpr Duration kFailedSignInDelay = 250ms;
constexpr size_t kSignInRandomBytes = 32;
constexpr size_t kMaxCredentialBytes = 1024;

constexpr JsonField kSignInFields[] = {
    {"access_key", JsonField::Type::kString, kMaxCredentialBytes},
    {"secret_key", JsonField::Type::kString, kMaxCredentialBytes}};

// As the browser reaches this port.
std::string own_url(const AdminCall& call) {
  const Settings& settings = call.services.settings;
  if (!settings.api_url.empty()) return settings.api_url;
  const http::Headers& sent = call.exchange.head().headers;
  const bool https = call.exchange.forwarded().tls.value_or(settings.tls);
  return (https ? "https://" : "http://") + std::string(sent.get("Host"));
}

// A browser drops a Secure cookie that comes over http, as when an operator bypasses the proxy.
bool browser_uses_https(const AdminCall& call) {
  const auto origin = call.exchange.head().headers.find("Origin");
  if (origin && origin->starts_with("http")) return origin->starts_with("https:");
  return own_url(call).starts_with("https:");
}

// The provider's redirect comes from another site, so the cookie of a sign-in cannot be Strict.
void set_cookie(const AdminCall& call, std::string_view name, std::string_view value,
                Duration lifetime) {
  const bool of_session = name == kSessionCookie;
  call.exchange.add_header(
      "Set-Cookie",
      fmt::format("{}={}; Path={}; Max-Age={}; HttpOnly; SameSite={}{}", name, value,
                  of_session ? "/v1/" : kCallbackPath, lifetime / 1s, of_session ? "Strict" : "Lax",
                  browser_uses_https(call) ? "; Secure" : ""));
}

void start_session(const AdminCall& call, auth::Session& session, Duration lifetime) {
  session.name = "console";
  const std::string cookie =
      call.services.authenticator.issue(session, lifetime, auth::SessionTokens::Use::kCookie);
  set_cookie(call, kSessionCookie, cookie, lifetime);
  call.note.resource = session.access_key;  // under which the log shows the session's requests
}

Response redirect(std::string_view location) {
  Response out = text_response("", 302, "text/plain");
  out.head.headers.append("Location", location);
  return out;
}

Response show_failure(const AdminCall& call, const Status& failed) {
  call.note.important = true;
  call.note.status = failed.is(Code::kUnavailable) ? 503 : 401;
  call.services.observer.log.info("oidc", "a sign-in has failed", {{"why", failed.message()}});
  return redirect(fmt::format("{}#/sign-in?error={}", kConsolePath,
                              percent_encode(failed.message(), /*keep_slash=*/false)));
}

Response describe(const AdminCall& call, const Caller& caller) {
  const Services& services = call.services;
  const auth::RequestFacts facts{
      {},
      policy_context(call.exchange, caller.who, services.settings, services.authenticator.now())};
  schema::Session out{caller.who.is_root() ? "root" : caller.who.name, caller.who.is_root(),
                      std::string(tenant_of_name(caller.who.name))};
  for (const auth::Action action : auth::Action::of_administration()) {
    if (auth::authorize(caller.who, action, {}, facts).ok()) out.admin.emplace_back(action.name());
  }
  if (const auth::Session* const session = caller.session()) {
    out.expires = session->expires;
    if (caller.by_cookie) out.csrf_token = csrf_token(services.authenticator, *session);
  }
  return respond_with(out);
}

// The cookie is "PROVIDER.RANDOM". All values follow from it and root's secret, so that any node
// can finish the sign-in, and only for the browser that began it.
oidc::SignIn sign_in_of(const AdminCall& call, std::string_view cookie, size_t root_key) {
  const std::string key = call.services.authenticator.tokens().sign_in_key(root_key);
  const auto derive = [&](std::string_view what) {
    return base64url_encode(as_view(hmac_sha256(key, fmt::format("{} {}", what, cookie))));
  };
  return {std::string(cut(cookie, '.').first), own_url(call) + std::string(kCallbackPath),
          derive("state"), derive("nonce"), derive("verifier")};
}

Status finish(const AdminCall& call) {
  identity::Authenticator& authenticator = call.services.authenticator;
  const auto cookie = http::only_cookie(call.exchange.head().headers, kSignInCookie);
  oidc::SignIn sign_in = sign_in_of(call, cookie.value_or(""), 0);
  // It may have begun under either of root's secrets.
  if (!constant_time_equal(call.parameter("state").value_or(""), sign_in.state))
    sign_in = sign_in_of(call, cookie.value_or(""), authenticator.root().all().size() - 1);
  if (!cookie || authenticator.providers() == nullptr ||
      !constant_time_equal(call.parameter("state").value_or(""), sign_in.state)) {
    return {Code::kInvalidArgument,
            "this browser did not begin the sign-in at this address in the last ten minutes: try "
            "again"};
  }
  set_cookie(call, kSignInCookie, "", Duration(0));
  const auto code = call.parameter("code");
  if (!code) {
    return {Code::kInvalidArgument,
            "the provider has refused: " +
                call.parameter("error_description").value_or(call.parameter("error").value_or(""))};
  }
  DRUMLIN_ASSIGN(
      const oidc::Identity identity,
      authenticator.providers()->redeem(call.services.runtime, sign_in, *code,
                                        call.parameter("iss").value_or(""), authenticator.now()));
  DRUMLIN_ASSIGN(auth::Session session,
                 authenticator.session_of(identity, call.deadline(), call.note.details.token));
  DRUMLIN_ASSIGN(const auto who, authenticator.principal_of(session, call.deadline()));
  call.note.set_user(who);
  start_session(call, session, auth::kMaxSessionDuration);
  return {};
}

}  // namespace

Result<Response> get_console(const AdminCall& call) {
  if (call.names.empty()) return redirect(kConsolePath);
  if (console::serve_asset(call.exchange, call.names[0])) return already_sent();
  return Status(Code::kNotFound, "the console is at /console/");
}

Result<Response> show_session(const AdminCall& call) {
  return describe(call, call.caller);
}

Result<Response> create_session(const AdminCall& call) {
  const Services& services = call.services;
  // A page of another origin can make a browser send a form, but not this type.
  const std::string type = lower(call.exchange.head().headers.get("Content-Type"));
  const auto sent = read_json(call.body, {kSignInFields});
  if (!type.starts_with(kJson) || !sent.ok() || sent->size() != std::size(kSignInFields)) {
    return call.bad_request(
        R"(send {"access_key": "...", "secret_key": "..."} as application/json)");
  }
  const std::string access_key(string_in(*sent, "access_key"));
  const auto key = services.authenticator.find_key(
      auth::Credentials{access_key, std::string(string_in(*sent, "secret_key"))}, {},
      call.deadline());
  if (!key.is(Code::kNotFound)) DRUMLIN_TRY(key.status());
  if (key.ok()) call.note.access_key = access_key;
  const std::string address = call.exchange.client_address();
  const Duration wait =
      services.sign_ins.begin(address, access_key, services.runtime.clock().now());
  if (wait > Duration(0)) {
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(wait).count();
    call.exchange.add_header("Retry-After", std::to_string(seconds));
    return call.refuse(429, "TooManyAttempts",
                       fmt::format("too many sign-ins have failed: wait {} s", seconds));
  }
  if (!key.ok() || !constant_time_equal(string_in(*sent, "secret_key"), key->secret)) {
    services.runtime.sleep_for(kFailedSignInDelay).ignore();
    return translate_caller_error(
        call, {Code::kNotFound, "the access key or the secret key is wrong, disabled or expired"});
  }
  services.sign_ins.succeeded(address, access_key);
  services.authenticator.note_use(key->who);
  auth::Credential credential = *key->who.credential;
  auth::Session session = credential.derive();
  start_session(call, session,
                credential.lifetime(auth::kMaxSessionDuration, services.authenticator.latest()));
  Caller caller{key->who, /*by_cookie=*/true};
  caller.who.token_issued = session.issued;
  credential.session = std::move(session);
  caller.who.credential = std::make_shared<const auth::Credential>(std::move(credential));
  call.note.set_user(caller.who);
  return describe(call, caller);
}

Result<Response> delete_session(const AdminCall& call) {
  set_cookie(call, kSessionCookie, "", Duration(0));
  return no_content();
}

Result<Response> list_providers(const AdminCall& call) {
  schema::ProviderList out;
  if (const oidc::Client* const providers = call.services.authenticator.providers()) {
    // The sign-in must begin at the address at which it ends, or its cookie would be missing.
    for (const std::string& name : providers->for_browsers())
      out.providers.push_back(
          {name, call.services.settings.api_url + "/v1/session/providers/" + name});
  }
  return respond_with(out);
}

Result<Response> begin_sign_in(const AdminCall& call) {
  oidc::Client* const providers = call.services.authenticator.providers();
  if (providers == nullptr || std::ranges::count(providers->for_browsers(), call.names[0]) == 0)
    return Status(Code::kNotFound, "oidc.providers has no provider of this name with a client_id");
  const std::string random = call.services.runtime.secure_bytes(kSignInRandomBytes);
  const std::string cookie = call.names[0] + "." + base64url_encode(random);
  const auto url = providers->authorization_url(
      call.services.runtime,
      sign_in_of(call, cookie, call.services.authenticator.root().issuing()));
  if (!url.ok()) return show_failure(call, url.status());
  set_cookie(call, kSignInCookie, cookie, kSignInLifetime);
  return redirect(*url);
}

Result<Response> finish_sign_in(const AdminCall& call) {
  call.note.important = true;
  const Status done = finish(call);
  return done.ok() ? redirect(kConsolePath) : show_failure(call, done);
}

}  // namespace drumlin::api
