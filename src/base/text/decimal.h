// Exact arithmetic on decimal numbers in text, for counters.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace drumlin {

inline constexpr size_t kMaxDecimalDigits = 36;
// No longer text is a number.
inline constexpr size_t kMaxDecimalBytes = 64;

// The sum, with as many digits after the point as the more precise summand: "1.50" and "-2" give
// "-0.50". A summand may have a sign, a fraction, an exponent, and white space around it. Returns
// nullopt if a summand is no number, or if it or the sum has more than kMaxDecimalDigits digits.
std::optional<std::string> add_decimals(std::string_view a, std::string_view b);

}  // namespace drumlin
