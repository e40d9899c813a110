// Durations as users write them: "500ms", "30s", "5m", "2h", "7d", "1m30s", "1.5s".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace drumlin {

// The duration in milliseconds. Units are in lower case and descend, each at most once. A number
// without a unit has no fraction, and counts in `bare_unit_ms`; if that is 0, a unit is required.
// Nothing for any other text, for a part of a millisecond, and on overflow.
std::optional<uint64_t> parse_duration_ms(std::string_view text, uint64_t bare_unit_ms);

// "1m30s", "250ms", "0s". parse_duration_ms() reads it back.
std::string format_duration_ms(uint64_t ms);

}  // namespace drumlin
