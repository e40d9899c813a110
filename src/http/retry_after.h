// The header Retry-After (RFC 9110, 10.2.3). No clock is read.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/text/text.h"
#include "http/date.h"
#include "http/message.h"

namespace drumlin::http {

// The pause that an answer asks for, at most `longest`. Zero if it asks for none. A date is
// compared with the answer's own Date, or else with `now`, because the clocks may differ.
inline Duration retry_after(const Headers& headers, WallTime now, Duration longest) {
  const std::string_view text = headers.get("Retry-After");
  if (const auto seconds = parse_unsigned(text)) {
    const auto bounded = static_cast<int64_t>(std::min<uint64_t>(*seconds, UINT32_MAX));
    return std::min<Duration>(std::chrono::seconds(bounded), longest);
  }
  const auto until = parse_date(text);
  const WallTime from = parse_date(headers.get("Date")).value_or(now);
  if (!until || *until <= from) return {};
  return *until - longest > from ? longest : *until - from;
}

}  // namespace drumlin::http
