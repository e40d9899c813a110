#include "api/kv/kv.h"

#include <algorithm>
#include <utility>

#include "api/answers.h"
#include "api/caller.h"
#include "api/kv/call.h"
#include "observe/log.h"

namespace drumlin::api {
namespace {

// Enough for a namespace and the longest key. Unauthenticated clients can send longer paths.
constexpr size_t kLoggedPathBytes = 1200;
// The label of a request that was answered before its operation began.
constexpr std::string_view kNoOperation = "None";

std::vector<std::string_view> all_operations() {
  std::vector<std::string_view> out = operation_labels();
  out.insert(out.begin(), kNoOperation);
  return out;
}

}  // namespace

Status KvCall::translate_for_namespace(const Status& outcome) const {
  if (outcome.is(Code::kNotFound)) {
    return refuse(404, "NoSuchNamespace",
                  "there is no namespace " + in_quotes(name) + ": create it with PUT " +
                      std::string(kKvPath) + "/" + name);
  }
  if (outcome.is(Code::kPermissionDenied)) {
    return refuse(403, "Forbidden",
                  "the namespace " + in_quotes(name) + " is another user's" +
                      (who.rights ? ", or your policies do not allow this" : ""));
  }
  return translate(outcome);
}

Status KvCall::refresh_caller() {
  DRUMLIN_ASSIGN(
      who, confirm_caller(who, authenticator, after(runtime.clock(), settings.request_timeout)));
  if (context || who.rights) context = policy_context(exchange, who, settings, authenticator.now());
  return {};
}

KvApi::KvApi(const Services& services)
    : services_(services),
      operations_(all_operations()),
      metrics_(services.observer.metrics,
               {"drumlin_kv_requests_total", "drumlin_kv_request_seconds", "Key-value"},
               operations_),
      watchers_(services.runtime),
      key_waiters_(services.runtime, services.store, services.settings.request_timeout) {}

void KvApi::handle(const RouteCall& request, const RouteMatch& match, auth::Principal* who,
                   RequestNote& note) {
  const http::Exchange& exchange = request.exchange;
  const std::string_view operation =
      who == nullptr ? kNoOperation : serve(request, match, std::move(*who), note);
  const int status = exchange.status();
  if (status == 0) return;  // the client has gone
  const Duration took = services_.runtime.clock().now() - exchange.started();
  const auto index = std::ranges::find(operations_, operation) - operations_.begin();
  metrics_.record(static_cast<size_t>(index), status, took);
  const observe::Level level =
      status >= 500 && !note.important ? observe::Level::kInfo : observe::Level::kDebug;
  if (!services_.observer.log.enabled(level)) return;
  services_.observer.log.write(
      level, "kv", "request",
      {{"peer", exchange.describe_client()},
       {"user", note.user},
       {"operation", operation},
       {"path", cut(exchange.head().target, '?').first.substr(0, kLoggedPathBytes)},
       {"status", status},
       {"us", to_us(took)}});
}

// Sends the response, and returns the label of the operation.
std::string_view KvApi::serve(const RouteCall& request, const RouteMatch& match,
                              auth::Principal who, RequestNote& note) {
  const Route& route = *match.route;
  store::Memory memory;
  KvCall call{request,
              services_.runtime,
              services_.store,
              services_.settings,
              services_.authenticator,
              watchers_,
              key_waiters_,
              note,
              memory,
              route.permission,
              match.names,
              std::move(who)};
  const bool below_kv = call.path().starts_with(kKvPath);
  if (call.who.rights || !below_kv)
    call.context = policy_context(call.exchange, call.who, call.settings, call.authenticator.now());
  std::string_view operation = kNoOperation;
  const auto handle = [&](const Attempt& /*attempt*/) -> Result<Response> {
    // Below /v1/kv the label depends on the method. Elsewhere the path alone determines it.
    if (!below_kv) operation = route.function.operation;
    if (route.function.guard != nullptr) DRUMLIN_TRY(route.function.guard(call));
    if (!match.method_allowed) return call.refuse_method(allowed_methods(route));
    operation = route.function.operation;
    Result<Response> result = route.function.kv(call);
    if (route.is(Route::kNamespace)) DRUMLIN_TRY(call.translate_for_namespace(result.status()));
    return result;
  };
  const RequestIds ids = call.ids();
  const auto checked = check_request(call);
  call.send(checked.ok() ? ids.serve(call, *checked, call.who.user, handle) : checked.status());
  return operation;
}

}  // namespace drumlin::api
