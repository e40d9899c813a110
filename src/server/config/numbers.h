// Reads the numbers of settings: counts, and sizes and times with or without a unit.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/status.h"

namespace drumlin::server {

// What a setting's number counts.
enum class Unit { kNone, kBytes, kBytesPerSecond, kMilliseconds, kMicroseconds, kDays };

// It follows from the setting's name.
Unit unit_of(std::string_view setting);

// A number from 0 to `max`, in `unit`. The text is that number, or has a unit of its own: "64MiB",
// "50MB/s", "1h30m", "400us". Otherwise kInvalidArgument, which says what is wanted.
Result<uint64_t> parse_amount(std::string_view text, Unit unit, uint64_t max);

// Reads "10GiB", "1.5 TB", "500m" or "4096". "GB" is 10^9; "G", "Gi" and "GiB" are 2^30. Nothing
// for any other text, and above 2^62.
std::optional<uint64_t> parse_bytes(std::string_view text);
// The same, and it may end in "/s".
std::optional<uint64_t> parse_rate(std::string_view text);

}  // namespace drumlin::server
