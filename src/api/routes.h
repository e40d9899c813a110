// The route table of the API port. It decides which function serves a request, what the caller
// must be allowed, and which parameters, headers and body the request may have (decision 44).
// Statuses 404 and 405, the header Allow and the OpenAPI document follow from it. Internal to the
// room.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "auth/access.h"
#include "base/status.h"
#include "http/message.h"

namespace drumlin::api {

struct AdminCall;
struct KvCall;
struct Response;

struct Permission {
  auth::Action action;
  auth::Action on_bucket = action;  // applies instead if the query names a bucket
};

// The function of a route. Exactly one of the first two members is set. The handler authorizes a
// function that takes an AdminCall, and the store one that takes a KvCall.
struct RouteFunction {
  using Guard = Status (*)(KvCall&);

  // NOLINTNEXTLINE(google-explicit-constructor): rows of the table name just the function
  constexpr RouteFunction(Result<Response> (*function)(const AdminCall&)) : admin(function) {}
  constexpr RouteFunction(Result<Response> (*function)(const KvCall&), std::string_view label,
                          Guard path_guard = nullptr)
      : kv(function), operation(label), guard(path_guard) {}

  Result<Response> (*admin)(const AdminCall&) = nullptr;
  Result<Response> (*kv)(const KvCall&) = nullptr;
  std::string_view operation;  // the label in drumlin_kv_requests_total and in the log
  Guard guard = nullptr;       // runs before the method is checked
};

struct Route {
  enum Trait : unsigned {
    kStrict = 1U << 0U,       // refuses all unknown parameters, not only misleading ones
    kProbe = 1U << 1U,        // is served when the port is full, and ignores all parameters
    kConditional = 1U << 2U,  // obeys If-Match and related headers
    kSmallBody = 1U << 3U,    // has a body, which check_request() reads
    kOwnBody = 1U << 4U,      // has a body, which the function reads
    // The two ways to obey x-drumlin-request-id: see request_ids.h.
    kKeepsAnswer = 1U << 5U,
    kBindsId = 1U << 6U,
    kStream = 1U << 7U,        // the response has no end
    kPublic = 1U << 8U,        // needs no credentials
    kMethodFirst = 1U << 9U,   // another method gets 405 even without credentials
    kNeedsQuery = 1U << 10U,   // matches only a target with a "?"
    kFallback = 1U << 11U,     // catches unknown paths
    kAnyUser = 1U << 12U,      // needs credentials, and the function decides what they allow
    kS3 = 1U << 13U,           // the S3 handler serves it
    kConsole = 1U << 14U,      // a browser may run the response
    kOwnKeys = 1U << 15U,      // admin:ManageOwnKeys admits too, and the function decides the rest
    kNamespace = 1U << 16U,    // errors of the store go through KvCall::translate_for_namespace()
    kOfOtherSite = 1U << 17U,  // comes several times a second, so only refusals are audited
  };
  std::string_view methods;  // separated by spaces; "*": all
  // A pattern, and after it any aliases, separated by spaces. Wildcards:
  //   *         one segment that is not empty, as it was sent
  //   **        the rest of the path, as it was sent
  //   {name}    one segment that is not empty; it and all later ones are percent-decoded
  //   {number}  a decimal number of 32 bits
  std::string_view paths;
  Permission permission;
  RouteFunction function;
  // Separated by spaces. One that ends in "*" may be repeated.
  std::string_view parameters = {};
  unsigned traits = 0;

  bool is(unsigned any_of) const { return (traits & any_of) != 0; }
  bool takes(std::string_view parameter) const;
  bool repeats(std::string_view parameter) const;
  std::vector<std::string_view> parameter_names() const;
};

std::span<const Route> route_table();

struct RouteMatch {
  const Route* route = nullptr;  // if the method is not allowed: the first route of the path
  bool method_allowed = false;
  std::vector<std::string> names;  // what the wildcards have matched
};
// Always finds a route, since the table ends with fallbacks.
RouteMatch match_route(std::string_view method, std::string_view target);

// The route whose parameters, headers and body apply to the request, or null. Unlike match_route()
// it overlooks a trailing slash and percent-encoding, and ignores aliases and fallbacks.
const Route* nearest_route(const http::RequestHead& request);

// The header Allow for the path of `route`.
std::string allowed_methods(const Route& route);
// The distinct values of RouteFunction::operation.
std::vector<std::string_view> operation_labels();

// The words of a list that is separated by spaces.
std::vector<std::string_view> words_in(std::string_view list);

}  // namespace drumlin::api
