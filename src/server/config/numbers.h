// Reads sizes, and explains invalid numbers. The messages suggest the intended number if possible.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace drumlin::server {

// A setting's unit, from its name: "bytes", "milliseconds", "microseconds", or empty for a count.
std::string_view unit_of(std::string_view setting);

// "\"64MiB\" is no number of bytes: give 67108864". `max`: the largest valid value.
std::string invalid_number_message(std::string_view text, std::string_view unit, uint64_t max);

// Reads "10GiB", "1.5 TB", "500m" or "4096". "GB" is 10^9; "G", "Gi" and "GiB" are 2^30. Nothing
// for any other text, and above 2^62.
std::optional<uint64_t> parse_bytes(std::string_view text);

}  // namespace drumlin::server
