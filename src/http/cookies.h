// Cookies of requests (RFC 6265).
#pragma once

#include <optional>
#include <string_view>

#include "http/message.h"

namespace drumlin::http {

// The value of the cookie with this name. Nothing if there is none, or more than one: a page on
// another port of the same host can add a cookie, and choose where it comes in the list.
std::optional<std::string_view> only_cookie(const Headers& headers, std::string_view name);

}  // namespace drumlin::http
