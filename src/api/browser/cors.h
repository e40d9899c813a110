// Cross-origin requests to the API port, by server.cors_origins. Such pages send their own tokens:
// the responses never allow cookies. Internal to the room.
#pragma once

#include "api/settings.h"
#include "http/exchange.h"

namespace drumlin::api {

// Whether a page of another origin may make this change.
bool allows_change(const http::RequestHead& request, const Settings& settings);

// Adds the headers for an allowed origin. Returns true if the request was its preflight, which is
// answered then. Yields.
bool answer_cors(http::Exchange& exchange, const Settings& settings);

}  // namespace drumlin::api
