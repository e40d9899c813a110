#include "api/handler.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "api/answers.h"
#include "api/browser/cors.h"
#include "audit/policy_recorder.h"
#include "auth/access.h"
#include "auth/authorization.h"
#include "runtime/spans.h"

namespace drumlin::api {
namespace {

constexpr std::string_view kS3Path = "/v1/s3";

bool is_change(const http::RequestHead& request) {
  return request.method != "GET" && request.method != "HEAD" && request.method != "OPTIONS";
}

bool is_administrator(const auth::Access& access) {
  return std::ranges::any_of(auth::Action::of_administration(), [&](auth::Action action) {
    return action != auth::kManageOwnKeys &&
           auth::authorize(access.who, action, {}, access.in).ok();
  });
}

// A kept answer may hold a new key's secret. Other credentials of the same user, which may be
// narrower, must not get it by repeating the request.
uint64_t owner_of_answers(const Caller& caller, const Route& route) {
  const auth::Principal& who = caller.who;
  if (!route.is(Route::kOwnKeys) || !who.credential) return who.user;
  const auth::Session* const session = caller.session();
  const bool limited = (who.rights && !who.rights->limits.empty()) ||
                       who.credential->key_expires != WallTime() || session != nullptr;
  if (!limited) return who.user;
  return name_for(who.user, "credential", who.credential->stamp,
                  session == nullptr ? ""
                                     : fmt::format("{} {} {}", session->access_key,
                                                   fmt::join(session->groups, ","),
                                                   fmt::join(session->policies, ",")))
      .low;
}

bool is_loaded_as_code(const http::RequestHead& request) {
  const std::string_view use = request.headers.get("Sec-Fetch-Dest");
  return use == "script" || use == "style" || use.ends_with("worker") || use.ends_with("worklet");
}

Handler::Links completed(Handler::Links links, observe::Metrics& metrics) {
  if (links.callers == nullptr) links.callers = std::make_shared<identity::Shared>(metrics);
  return links;
}

// "sandbox" gives a stored page an origin of its own, and no scripts.
void protect_browsers(http::Exchange& exchange, const Route& route) {
  exchange.add_header("X-Content-Type-Options", "nosniff");
  exchange.add_header("Cross-Origin-Resource-Policy", "same-origin");
  if (!route.is(Route::kConsole))
    exchange.add_header("Content-Security-Policy", "sandbox allow-downloads; default-src 'none'");
}

}  // namespace

Handler::Handler(Runtime& runtime, observe::Observer observer, store::Store& store,
                 Settings settings, AskNode node, Links links)
    : settings_(std::move(settings)),
      node_(std::move(node)),
      links_(completed(std::move(links), observer.metrics)),
      authenticator_(runtime, store, links_.callers->root_or(settings_.root),
                     links_.callers->providers),
      services_{runtime,  observer, store, settings_, authenticator_, links_.callers->sign_ins,
                links_.s3},
      kv_(services_),
      ids_(runtime, store, settings_.request_timeout),
      request_ids_(runtime.random().stream("api.request_ids")) {}

http::RequestKind Handler::kind_of(const http::RequestHead& request) {
  const Route* const route = nearest_route(request);
  if (route == nullptr) return http::RequestKind::kOrdinary;
  if (route->is(Route::kProbe)) return http::RequestKind::kProbe;
  const bool waits =
      route->is(Route::kStream) ||
      (route->takes("wait") && parameter_of(request.target, "wait").value_or("0") != "0");
  return waits ? http::RequestKind::kWatcher : http::RequestKind::kOrdinary;
}

void Handler::handle(http::Exchange& exchange) {
  const http::RequestHead& request = exchange.head();
  const bool opens_page =
      request.target == "/" && request.headers.get("Accept").starts_with("text/html");
  const RouteMatch match = match_route(request.method, opens_page ? "/console" : request.target);
  protect_browsers(exchange, *match.route);
  if (answer_cors(exchange, settings_)) return;
  RequestNote note;
  note.wanted = links_.audit != nullptr;
  note.wants_reads = note.wanted && links_.audit->wants_reads();
  std::string request_id;
  if (note.wanted) request_id = fmt::format("{:016X}", request_ids_.next());
  // The S3 handler sends an id of its own.
  if (note.wanted && !match.route->is(Route::kS3))
    exchange.add_header("x-amz-request-id", request_id);
  if (is_recorded(services_.runtime) && kind_of(request) == http::RequestKind::kOrdinary &&
      !match.route->is(Route::kPublic | Route::kS3)) {
    // Named by the route, because collectors group traces by their names.
    describe_request(services_.runtime,
                     {fmt::format("{} {}", request.method, cut(match.route->paths, ' ').first),
                      {{"url.path", std::string(cut(request.target, '?').first)}}});
  }
  if (!serve(exchange, match, note) && note.wanted)
    record(exchange, *match.route, note, request_id);
}

bool Handler::serve(http::Exchange& exchange, const RouteMatch& match, RequestNote& note) {
  const Route& route = *match.route;
  const auto misuses_metrics_token = [&] {
    const std::string_view sent = exchange.head().headers.get("Authorization");
    return auth::verify_bearer(sent, settings_.metrics_token) &&
           !auth::authorize(auth::Principal::metrics(), route.permission.action, {}, {}).ok();
  };
  ChosenError chosen;
  const RouteCall call{exchange, chosen};
  if (!match.method_allowed && route.is(Route::kMethodFirst) && !misuses_metrics_token()) {
    call.send(call.refuse_method(allowed_methods(route)));
    return false;
  }
  Result<Caller> caller = admit(call, route, note);
  if (!caller.ok()) call.send(caller.status());
  if (route.function.kv != nullptr) {
    kv_.handle(call, match, caller.ok() ? &caller->who : nullptr, note);
  } else if (caller.ok() && route.is(Route::kS3) && links_.s3) {
    std::string target = exchange.head().target.substr(kS3Path.size());
    if (!target.starts_with('/')) target.insert(0, 1, '/');
    // Objects may say "Cache-Control: public".
    exchange.add_header("Vary", "Authorization, Cookie");
    links_.s3(exchange, std::move(target), std::move(caller->who), std::move(note.access_key),
              std::move(note.details.token));
    return true;
  } else if (caller.ok()) {
    call.send(serve_admin(call, match, *caller, note));
  }
  return false;
}

Result<Caller> Handler::admit(const RouteCall& call, const Route& route, RequestNote& note) {
  http::Exchange& exchange = call.exchange;
  const http::RequestHead& request = exchange.head();
  // Browsers remember Basic credentials, too, and send them with the forms of any page.
  if (is_change(request) && is_from_other_origin(request, settings_) &&
      !allows_change(request, settings_)) {
    return call.refuse(403, "Forbidden",
                       "a page of another origin has sent this change: name that origin in "
                       "server.cors_origins, or that of a proxy in server.api_url");
  }
  // The console's content security policy trusts its own origin, which serves stored files, too.
  if (is_loaded_as_code(request) && !route.is(Route::kConsole)) {
    return call.refuse(403, "Forbidden",
                       "pages must load stored scripts and styles from the S3 port");
  }
  Runtime& runtime = services_.runtime;
  Result<Caller> caller = Caller();
  if (!route.is(Route::kPublic)) {
    caller = find_caller(exchange, settings_, authenticator_,
                         after(runtime.clock(), settings_.request_timeout), note);
  }
  const auth::Action action = route.permission.action;
  DRUMLIN_TRY(translate_caller_error(call, caller.status(), action == "admin:ViewMetrics"));
  const auth::Principal& who = caller->who;
  if (who.kind == auth::Principal::Kind::kMetrics && !auth::authorize(who, action, {}, {}).ok()) {
    return call.refuse(403, "Forbidden",
                       "this token, auth.metrics_token, is for GET /metrics and nothing else");
  }
  if (route.is(Route::kS3)) return caller;  // the S3 handler checks the next two
  if (!links_.callers->rates.admit(runtime, who, exchange)) {
    note.important = note.over_rate = true;
    return call.refuse(503, "SlowDown", identity::RateLimits::kRefusal);
  }
  // Signing in and out stays possible, so that an operator can look at the cluster.
  const bool of_session = route.is(Route::kPublic) || action == "session:SignOut";
  if (note.wanted && links_.audit->failing() && is_change(request) && !of_session)
    return call.refuse(503, "Unavailable", audit::Log::kRefusal);
  return caller;
}

Result<Response> Handler::serve_admin(const RouteCall& call, const RouteMatch& match,
                                      const Caller& caller, RequestNote& note) {
  const Route& route = *match.route;
  auth::Access access{caller.who, route.permission.action};
  if (caller.who.rights || route.is(Route::kAnyUser))
    access.in.context = policy_context(call.exchange, caller.who, settings_, authenticator_.now());
  if (!route.is(Route::kPublic | Route::kAnyUser)) {
    Status may = auth::authorize(access, {});
    // The refusal names admin:ManageOwnKeys, so that an administrator grants no more than that.
    if (!may.ok() && route.is(Route::kOwnKeys))
      may = auth::authorize(access.who, auth::kManageOwnKeys, {}, access.in);
    // Scripts may rely on the 401 that earlier releases documented for such keys.
    if (!may.ok() && caller.session() == nullptr && !is_administrator(access))
      return call.refuse(401, "Unauthorized", may.message());
    if (!may.ok() && !route.is(Route::kFallback)) return may;
  }
  DRUMLIN_ASSIGN(const CheckedRequest checked, check_request(call));
  audit::PolicyRecorder recorder(services_.store, note.details);
  const bool records = note.wanted && route.permission.action == "admin:ManageUsers";
  const Services recording{services_.runtime, services_.observer, recorder,    settings_,
                           authenticator_,    services_.sign_ins, services_.s3};
  const auto handle = [&](const Attempt& attempt) -> Result<Response> {
    if (!match.method_allowed) return call.refuse_method(allowed_methods(route));
    return route.function.admin({call, records ? recording : services_, caller, access, match.names,
                                 checked.body, attempt, node_, note});
  };
  return ids_.serve(call, checked, owner_of_answers(caller, route), handle);
}

void Handler::record(const http::Exchange& exchange, const Route& route, const RequestNote& note,
                     std::string_view request_id) const {
  const http::RequestHead& request = exchange.head();
  const int status = note.status != 0 ? note.status : exchange.status();
  if (route.is(Route::kOfOtherSite) && status != 403 && !note.important) return;
  // Health checks and the console's files are no reads of anything.
  const bool important =
      note.important || is_change(request) || !note.details.token.created_user.empty();
  if ((route.is(Route::kPublic) && !important) || !links_.audit->wants(important, status)) return;
  // Only known parameters: a client may have put a secret into another.
  const std::string_view path = cut(request.target, '?').first;
  std::string resource = percent_decode(path, /*plus_is_space=*/false).value_or(std::string(path));
  bool of_bucket = false;
  char separator = '?';
  for (const auto& [name, value] : parameters_of(request.target)) {
    of_bucket = of_bucket || name == "bucket";
    if (!route.takes(name)) continue;
    resource.append(1, std::exchange(separator, '&')).append(name);
    if (!value.empty()) resource.append("=").append(value);
  }
  const auth::Action action = of_bucket ? route.permission.on_bucket : route.permission.action;
  links_.audit->add({authenticator_.now(),
                     "api",
                     request_id,
                     note.user,
                     note.access_key,
                     exchange.client_address(),
                     request.method,
                     action.name(),
                     note.resource.empty() ? resource : note.resource,
                     status,
                     {},
                     {},
                     note.keys,
                     note.over_rate,
                     note.root,
                     &note.details});
}

void Handler::error(int status, std::string_view reason, http::ResponseHead& head,
                    std::string& body) {
  head.headers.append("Content-Type", kJson);
  body = error_json(status == 503 ? "SlowDown" : "BadRequest", reason);
  if (status == 503) head.headers.append("Retry-After", "1");
}

}  // namespace drumlin::api
