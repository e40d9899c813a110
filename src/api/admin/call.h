// A request of a route that the handler has authorized, if the route needs that. Internal to the
// room.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "api/admin/node.h"
#include "api/caller.h"
#include "api/request_ids.h"
#include "auth/access.h"
#include "http/exchange.h"
#include "identity/shared.h"

namespace drumlin::api {

// As s3::S3Handler::handle_as().
using ServeS3 =
    std::function<void(http::Exchange& exchange, std::string target, auth::Principal who,
                       std::string access_key, oidc::TokenNote token)>;

// What the functions of routes may use. It lives as long as the handler.
struct Services {
  Runtime& runtime;
  observe::Observer observer;
  store::Store& store;
  const Settings& settings;
  identity::Authenticator& authenticator;
  identity::SignInThrottle& sign_ins;
  const ServeS3& s3;
};

struct AdminCall : RouteCall {
  const Services& services;
  const Caller& caller;  // nobody, on a public route
  const auth::Access& access;
  std::span<const std::string> names;  // what the wildcards of the route have matched
  std::string_view body;               // of a route with kSmallBody
  const Attempt& attempt;
  const AskNode& node;
  RequestNote& note;

  Instant deadline() const {
    return after(services.runtime.clock(), services.settings.request_timeout);
  }
  // With the permission of the route. Yields.
  template <typename T>
  Result<typename T::Answer> ask(T request) const {
    return services.store.ask(std::move(request), {deadline(), access, &error.as_of});
  }
  // Failures become `otherwise`, but for `exceptions`. May yield.
  template <typename T>
  Result<typename T::Answer> ask_node(T request, std::initializer_list<ErrorRule> exceptions = {},
                                      ErrorCode otherwise = {503, "Unavailable"}) const {
    auto answer = api::ask_node(node, std::move(request));
    DRUMLIN_TRY(translate(answer.status(), exceptions, otherwise));
    return answer;
  }
  // The same, with the answer as the response.
  Result<Response> relay(auto request, std::initializer_list<ErrorRule> exceptions = {}) const {
    return respond_with(ask_node(std::move(request), exceptions));
  }
  Result<store::UserTablePtr> users_now() const { return ask(store::GetUsers{/*now=*/true}); }
  Status may(auth::Action action) const {
    return auth::authorize(access.who, action, {}, access.in);
  }
  std::optional<std::string> parameter(std::string_view name) const {
    return parameter_of(exchange.head().target, name);
  }
  // "?name" and "?name=true" set a flag. Returns nullopt for any other value but "false".
  std::optional<bool> flag(std::string_view name) const {
    const std::string value = parameter(name).value_or("false");
    if (!value.empty() && value != "true" && value != "false") return std::nullopt;
    return value != "false";
  }
};

}  // namespace drumlin::api
