#include "server/config/numbers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <optional>

#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::server {
namespace {

struct Suffix {
  std::string_view name;
  uint64_t factor;
};
constexpr Suffix kBytes[] = {{"b", 1},
                             {"k", 1U << 10U},
                             {"kb", 1U << 10U},
                             {"kib", 1U << 10U},
                             {"m", 1U << 20U},
                             {"mb", 1U << 20U},
                             {"mib", 1U << 20U},
                             {"g", 1U << 30U},
                             {"gb", 1U << 30U},
                             {"gib", 1U << 30U},
                             {"t", 1ULL << 40U},
                             {"tb", 1ULL << 40U},
                             {"tib", 1ULL << 40U}};
constexpr Suffix kMilliseconds[] = {{"ms", 1},        {"s", 1000},     {"sec", 1000},
                                    {"m", 60'000},    {"min", 60'000}, {"h", 3'600'000},
                                    {"d", 86'400'000}};

// "64 MiB" as bytes, "5s" as milliseconds.
std::optional<uint64_t> parse_with_unit(std::string_view text, std::string_view unit) {
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
  const std::optional<uint64_t> parsed = parse_unsigned(digits);
  if (!parsed) return std::nullopt;
  const uint64_t number = *parsed;
  std::string suffix = lower(text.substr(digits.size()));
  std::erase(suffix, ' ');
  const auto find = [&](const auto& known) -> std::optional<uint64_t> {
    const auto* const found = std::find_if(std::begin(known), std::end(known),
                                           [&](const Suffix& one) { return one.name == suffix; });
    if (found == std::end(known) || number > UINT64_MAX / found->factor) return std::nullopt;
    return number * found->factor;
  };
  if (unit == "bytes") return find(kBytes);
  if (unit == "milliseconds") return find(kMilliseconds);
  return std::nullopt;
}

}  // namespace

std::string_view unit_of(std::string_view setting) {
  if (setting.ends_with("_bytes") || setting.find("bytes_") != std::string_view::npos)
    return "bytes";
  if (setting.ends_with("_ms")) return "milliseconds";
  return setting.ends_with("_us") ? "microseconds" : "";
}

std::string invalid_number_message(std::string_view text, std::string_view unit, uint64_t max) {
  const std::string of = unit.empty() ? "" : fmt::format(" of {}", unit);
  const std::optional<uint64_t> number = parse_with_unit(text, unit);
  if (number && *number <= max)
    return fmt::format("\"{}\" is no number{}: give {}", text, of, *number);
  return fmt::format("\"{}\" is no number{} from 0 to {}", text, of, max);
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
