#include "api/browser/cors.h"

#include <algorithm>

namespace drumlin::api {

bool is_allowed_origin(const http::RequestHead& request, const Settings& settings) {
  const auto origin = request.headers.find("Origin");
  return origin && std::ranges::any_of(settings.cors_origins, [&](const std::string& each) {
           return each == "*" || http::iequals(each, *origin);
         });
}

bool answer_cors(http::Exchange& exchange, const Settings& settings) {
  if (settings.cors_origins.empty()) return false;
  const http::RequestHead& request = exchange.head();
  exchange.add_header("Vary", "Origin");
  if (!is_allowed_origin(request, settings)) return false;
  exchange.add_header("Access-Control-Allow-Origin", request.headers.get("Origin"));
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
