// Refuses a request with a parameter, header or body that its route would ignore. Internal to the
// room.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/answers.h"
#include "api/routes.h"
#include "base/text/uri.h"

namespace drumlin::api {

inline constexpr std::string_view kIfCreatedHeader = "X-Drumlin-If-Created";

struct CheckedRequest {
  const Route* route = nullptr;  // the result of nearest_route(); may be null
  std::string body;              // of a route with kSmallBody
};

// Checks parameters, headers and the presence of a body. Yields.
Result<CheckedRequest> check_request(const RouteCall& call);

// As parse_query() of the target's query, but a part with a broken escape stays as it was sent: it
// must not hide the others.
Parameters parameters_of(std::string_view target);
// The value of the first parameter with this name.
std::optional<std::string> parameter_of(std::string_view target, std::string_view name);

}  // namespace drumlin::api
