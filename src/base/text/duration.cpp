#include "base/text/duration.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "base/text/text.h"

namespace drumlin {
namespace {

struct DurationUnit {
  std::string_view name;
  uint64_t ms;
};
constexpr std::array<DurationUnit, 5> kDurationUnits = {
    {{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1000}, {"ms", 1}}};
// A longer fraction of a day is never a whole number of milliseconds.
constexpr size_t kMaxFractionDigits = 10;

// Removes the first `size` characters of `text`, or all, and returns them.
std::string_view take_front(std::string_view& text, size_t size) {
  const std::string_view front = text.substr(0, size);
  text.remove_prefix(front.size());
  return front;
}

// "12" or "1.5" of a unit, in milliseconds.
std::optional<uint64_t> in_milliseconds(std::string_view number, uint64_t unit_ms) {
  const auto whole = parse_unsigned(take_front(number, number.find('.')));
  if (!whole || *whole > UINT64_MAX / unit_ms) return std::nullopt;
  const uint64_t whole_ms = *whole * unit_ms;
  if (number.empty()) return whole_ms;
  number.remove_prefix(1);
  while (number.size() > 1 && number.back() == '0')
    number.remove_suffix(1);
  const auto fraction = parse_unsigned(number);
  if (!fraction || number.size() > kMaxFractionDigits) return std::nullopt;
  uint64_t scale = 1;
  for (size_t i = 0; i < number.size(); ++i)
    scale *= 10;
  const uint64_t scaled_ms = *fraction * unit_ms;
  if (scaled_ms % scale != 0 || scaled_ms / scale > UINT64_MAX - whole_ms) return std::nullopt;
  return whole_ms + scaled_ms / scale;
}

}  // namespace

std::optional<uint64_t> parse_duration_ms(std::string_view text, uint64_t bare_unit_ms) {
  constexpr std::string_view kNumber = "0123456789.";
  if (text.find_first_not_of("0123456789") == std::string_view::npos)
    return bare_unit_ms == 0 ? std::nullopt : in_milliseconds(text, bare_unit_ms);
  uint64_t sum = 0;
  for (const auto* unit = kDurationUnits.begin(); !text.empty(); ++unit) {
    const std::string_view number = take_front(text, text.find_first_not_of(kNumber));
    const std::string_view name = take_front(text, text.find_first_of(kNumber));
    unit = std::find_if(unit, kDurationUnits.end(),
                        [name](const DurationUnit& each) { return each.name == name; });
    if (unit == kDurationUnits.end()) return std::nullopt;
    const auto part = in_milliseconds(number, unit->ms);
    if (!part || *part > UINT64_MAX - sum) return std::nullopt;
    sum += *part;
  }
  return sum;
}

std::string format_duration_ms(uint64_t ms) {
  std::string out;
  for (const DurationUnit& unit : kDurationUnits) {
    if (ms >= unit.ms) out.append(std::to_string(ms / unit.ms)).append(unit.name);
    ms %= unit.ms;
  }
  return out.empty() ? "0s" : out;
}

}  // namespace drumlin
