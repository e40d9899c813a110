#include "server/config/numbers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>

#include "base/check.h"
#include "base/text/duration.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::server {
namespace {

std::optional<uint64_t> parse_microseconds(std::string_view text) {
  if (text.ends_with("us")) return parse_unsigned(text.substr(0, text.size() - 2));
  // "0.4ms" has as many microseconds as "0.4s" has milliseconds.
  if (const size_t unit = text.find_first_not_of("0123456789.");
      unit != std::string_view::npos && text.substr(unit) == "ms") {
    return parse_duration_ms(std::string(text.substr(0, unit)) + "s", 0);
  }
  const auto ms = parse_duration_ms(text, 0);
  if (!ms || *ms > UINT64_MAX / 1000) return std::nullopt;
  return *ms * 1000;
}

std::optional<uint64_t> parse_in_unit(std::string_view text, Unit unit) {
  if (const auto bare = parse_unsigned(text)) return bare;
  switch (unit) {
    case Unit::kNone:
      return std::nullopt;
    case Unit::kBytesPerSecond:
      return parse_rate(text);
    case Unit::kBytes:
      return parse_bytes(text);
    case Unit::kMilliseconds:
      return parse_duration_ms(text, 0);
    case Unit::kMicroseconds:
      return parse_microseconds(text);
    case Unit::kDays:
      return text.ends_with('d') ? parse_unsigned(text.substr(0, text.size() - 1)) : std::nullopt;
  }
  DRUMLIN_UNREACHABLE("no such unit");
}

// Completes "TEXT is ...".
std::string describe_wanted(Unit unit, uint64_t max) {
  switch (unit) {
    case Unit::kNone:
      return fmt::format("no number from 0 to {}", max);
    case Unit::kBytes:
    case Unit::kBytesPerSecond:
      return fmt::format("no size{}: give bytes, or a number with a unit, such as 64MiB or 1.5GB",
                         max == UINT64_MAX ? "" : fmt::format(" of up to {} bytes", max));
    case Unit::kMilliseconds:
      return fmt::format(
          "no time of up to {}: give milliseconds, or use the units d, h, m, s and ms, as in 30s "
          "or 1h30m",
          format_duration_ms(max));
    case Unit::kMicroseconds:
      return fmt::format(
          "no time of up to {}: give microseconds, or a number with a unit, such as 400us or 2ms",
          format_duration_ms(max / 1000));
    case Unit::kDays:
      return "no whole number of days, such as 7d";
  }
  DRUMLIN_UNREACHABLE("no such unit");
}

}  // namespace

Unit unit_of(std::string_view setting) {
  if (setting.ends_with("bytes_per_s")) return Unit::kBytesPerSecond;
  if (setting.ends_with("_bytes") || setting.find("bytes_") != std::string_view::npos)
    return Unit::kBytes;
  if (setting.ends_with("_ms")) return Unit::kMilliseconds;
  if (setting.ends_with("_days")) return Unit::kDays;
  return setting.ends_with("_us") ? Unit::kMicroseconds : Unit::kNone;
}

Result<uint64_t> parse_amount(std::string_view text, Unit unit, uint64_t max) {
  const std::optional<uint64_t> amount = parse_in_unit(text, unit);
  if (amount && *amount <= max) return *amount;
  return Status(Code::kInvalidArgument,
                fmt::format("\"{}\" is {}", text, describe_wanted(unit, max)));
}

std::optional<uint64_t> parse_rate(std::string_view text) {
  if (text.ends_with("/s")) text.remove_suffix(2);
  return parse_bytes(text);
}

std::optional<uint64_t> parse_bytes(std::string_view text) {
  constexpr std::string_view kPrefixes = "kmgtpe";
  const size_t end = std::min(text.find_first_not_of("0123456789. "), text.size());
  const auto [whole, fraction] = cut(trim(text.substr(0, end)), '.');
  const auto digits = parse_unsigned(std::string(whole).append(fraction));
  const std::string unit = lower(trim(text.substr(end)));
  long double factor = 1;
  if (!unit.empty() && unit != "b") {
    const size_t power = kPrefixes.find(unit.front());
    const std::string_view rest = std::string_view(unit).substr(1);
    if (power == std::string_view::npos ||
        !(rest.empty() || rest == "b" || rest == "i" || rest == "ib"))
      return std::nullopt;
    factor = std::pow(rest == "b" ? 1000.0L : 1024.0L, power + 1);
  }
  if (!digits || (factor == 1 && !fraction.empty())) return std::nullopt;
  const long double bytes =
      static_cast<long double>(*digits) * factor / std::pow(10.0L, fraction.size());
  if (bytes > static_cast<long double>(uint64_t{1} << 62U)) return std::nullopt;
  return static_cast<uint64_t>(bytes);
}

}  // namespace drumlin::server
