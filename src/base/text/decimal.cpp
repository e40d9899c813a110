#include "base/text/decimal.h"

#include <algorithm>
#include <cstdint>

#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin {
namespace {

using Int128 = __int128_t;

constexpr Int128 kDecimalLimit = Int128{1'000'000'000'000'000'000} * 1'000'000'000'000'000'000;
constexpr int kMaxScale = kMaxDecimalDigits - 1;

// The number is digits / 10^scale.
struct Decimal {
  Int128 digits = 0;
  int scale = 0;

  bool fits() const { return digits < kDecimalLimit && digits > -kDecimalLimit; }
  // Appends zeros up to that scale. Returns false if the digits no longer fit.
  bool extend_to(int wanted) {
    for (; scale < wanted && fits(); ++scale)
      digits *= 10;
    return fits();
  }
};

// Removes a sign, and returns whether it was a minus.
bool take_sign(std::string_view& text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  return negative;
}

std::optional<Decimal> parse_decimal(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  const size_t first = text.find_first_not_of(kSpace);
  if (text.size() > kMaxDecimalBytes || first == std::string_view::npos) return std::nullopt;
  text = text.substr(first, text.find_last_not_of(kSpace) + 1 - first);
  const bool negative = take_sign(text);
  const size_t exponent_at = text.find_first_of("eE");
  const auto [whole, fraction] = cut(text.substr(0, exponent_at), '.');
  if (whole.empty() && fraction.empty()) return std::nullopt;
  Decimal out{0, static_cast<int>(fraction.size())};
  for (const std::string_view part : {whole, fraction}) {
    for (const char digit : part) {
      if (digit < '0' || digit > '9') return std::nullopt;
      out.digits = out.digits * 10 + (digit - '0');
      if (!out.fits()) return std::nullopt;
    }
  }
  if (negative) out.digits = -out.digits;
  if (exponent_at != std::string_view::npos) {
    text.remove_prefix(exponent_at + 1);
    const int direction = take_sign(text) ? 1 : -1;
    const uint64_t exponent = parse_unsigned(text).value_or(UINT64_MAX);
    if (exponent > kMaxDecimalBytes) return std::nullopt;
    out.scale += direction * static_cast<int>(exponent);
  }
  if (!out.extend_to(0) || out.scale > kMaxScale) return std::nullopt;
  return out;
}

std::string decimal_text(const Decimal& number) {
  std::string out;
  Int128 rest = number.digits < 0 ? -number.digits : number.digits;
  for (int place = 0; rest != 0 || place <= number.scale; ++place, rest /= 10) {
    if (place == number.scale && place != 0) out += '.';
    out += static_cast<char>('0' + static_cast<int>(rest % 10));
  }
  if (number.digits < 0) out += '-';
  std::reverse(out.begin(), out.end());
  return out;
}

}  // namespace

std::optional<std::string> add_decimals(std::string_view a, std::string_view b) {
  auto sum = parse_decimal(a);
  auto other = parse_decimal(b);
  if (!sum || !other || !sum->extend_to(other->scale) || !other->extend_to(sum->scale))
    return std::nullopt;
  sum->digits += other->digits;
  return sum->fits() ? std::optional(decimal_text(*sum)) : std::nullopt;
}

}  // namespace drumlin
