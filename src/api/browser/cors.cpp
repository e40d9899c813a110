#include "api/browser/cors.h"

#include <algorithm>

#include "api/answers.h"
#include "auth/authorization.h"

namespace drumlin::api {
namespace {

bool lists(const Settings& settings, std::string_view origin) {
  return std::ranges::any_of(settings.cors_origins,
                             [&](const std::string& each) { return http::iequals(each, origin); });
}

// A browser sends such a request without a preflight, and adds Basic credentials that it remembers.
bool may_be_form(const http::RequestHead& request) {
  const http::Headers& sent = request.headers;
  return request.method == "POST" && !sent.has("x-amz-security-token") &&
         !auth::token_of(sent.get("Authorization"), "bearer") &&
         !sent.get("Content-Type").starts_with(kJson);
}

}  // namespace

bool allows_change(const http::RequestHead& request, const Settings& settings) {
  return lists(settings, request.headers.get("Origin")) ||
         (lists(settings, "*") && !may_be_form(request));
}

bool answer_cors(http::Exchange& exchange, const Settings& settings) {
  if (settings.cors_origins.empty()) return false;
  const http::RequestHead& request = exchange.head();
  exchange.add_header("Vary", "Origin");
  const auto origin = request.headers.find("Origin");
  if (!origin || !(lists(settings, *origin) || lists(settings, "*"))) return false;
  exchange.add_header("Access-Control-Allow-Origin", *origin);
  if (request.method != "OPTIONS" || !request.headers.has("Access-Control-Request-Method")) {
    exchange.add_header("Access-Control-Expose-Headers", "*");
    return false;
  }
  http::ResponseHead head;
  head.status = 204;
  head.headers = {{"Access-Control-Allow-Methods", "GET, HEAD, POST, PUT, PATCH, DELETE"},
                  {"Access-Control-Max-Age", "600"}};
  if (const auto wanted = request.headers.find("Access-Control-Request-Headers"))
    head.headers.append("Access-Control-Allow-Headers", *wanted);
  exchange.respond(std::move(head), "").ignore();
  return true;
}

}  // namespace drumlin::api
