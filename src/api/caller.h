// Authentication on the API port. Internal to the room.
//
//   Authorization: Basic    an access key and its secret; temporary ones with x-amz-security-token
//   Authorization: Bearer   a token of an identity provider, or the metrics token
//   a session cookie        of the console (decision 58)
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/answers.h"
#include "api/settings.h"
#include "audit/entry.h"
#include "auth/policy/context.h"
#include "http/exchange.h"
#include "identity/authenticator.h"

namespace drumlin::api {

inline constexpr std::string_view kSessionCookie = "drumlin-session";
inline constexpr std::string_view kCsrfHeader = "x-drumlin-csrf";

struct Caller {
  auth::Principal who;
  bool by_cookie = false;

  // Null if it has sent a lasting key.
  const auth::Session* session() const {
    return who.credential && who.credential->session ? &*who.credential->session : nullptr;
  }
};

// What the audit log says about a request, as far as its head does not tell.
struct RequestNote {
  void set_user(const auth::Principal& who) {
    user = who.name;
    root = who.is_root();
  }

  std::string user;
  bool root = false;
  std::string access_key;
  std::string resource;  // empty: the target
  std::vector<std::string> keys;
  audit::Details details;
  bool wanted = false;       // whether the log exists, and so needs `keys`
  bool wants_reads = false;  // also those that are allowed
  bool important = false;    // although it is a GET
  bool over_rate = false;
  int status = 0;  // instead of the response's, for a redirect that reports a failure
};

// kNotFound: the credentials are missing or not accepted. kPermissionDenied: they are, but the
// request may be forged, or the token gives no access. `note` receives what is known. Yields.
Result<Caller> find_caller(const http::Exchange& exchange, const Settings& settings,
                           identity::Authenticator& authenticator, Instant deadline,
                           RequestNote& note);
// For lasting requests: the caller with its present rights. The errors of find_caller(). Yields.
Result<auth::Principal> confirm_caller(const auth::Principal& who,
                                       identity::Authenticator& authenticator, Instant deadline);
// As RouteCall::translate(), for the outcome of find_caller() or confirm_caller().
Status translate_caller_error(const RouteCall& call, const Status& outcome,
                              bool metrics_token_would_do = false);

// The value of kCsrfHeader that changes with this session's cookie need.
std::string csrf_token(const identity::Authenticator& authenticator, const auth::Session& session);
// Whether the browser says that a page of another origin has caused the request.
bool is_from_other_origin(const http::RequestHead& request, const Settings& settings);

// The values that conditions of policies can test.
std::shared_ptr<const auth::PolicyContext> policy_context(const http::Exchange& exchange,
                                                          const auth::Principal& who,
                                                          const Settings& settings, WallTime now);

}  // namespace drumlin::api
