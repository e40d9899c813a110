#include "base/text/decimal.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "base/rng.h"

namespace drumlin {
namespace {

TEST(Decimal, AddsExactly) {
  EXPECT_EQ(add_decimals("0.1", "0.2"), "0.3");
  EXPECT_EQ(add_decimals("1.50", "-2"), "-0.50");
  EXPECT_EQ(add_decimals(" +007\r\n", "-7"), "0");
  EXPECT_EQ(add_decimals("1e3", "25E-3"), "1000.025");
  EXPECT_EQ(add_decimals(".5", "5."), "5.5");
  EXPECT_EQ(add_decimals("18446744073709551615", "1"), "18446744073709551616");
}

TEST(Decimal, RefusesWhatIsNoNumberOrTooLong) {
  for (const char* text : {"", " ", ".", "-", "1 2", "1.2.3", "0x10", "1e", "1e1.5", "NaN", "1,5",
                           "--1", "1e36", "1e-36", "1e99999999999"}) {
    EXPECT_EQ(add_decimals(text, "0"), std::nullopt) << text;
  }
  const std::string largest(kMaxDecimalDigits, '9');
  EXPECT_EQ(add_decimals(largest, "0"), largest);
  EXPECT_EQ(add_decimals(largest, "1"), std::nullopt);
  EXPECT_EQ(add_decimals("-" + largest, "-1"), std::nullopt);
  EXPECT_EQ(add_decimals(largest, "-0.5"), std::nullopt);
}

TEST(Decimal, AgreesWithIntegers) {
  Rng rng(1);
  const auto draw = [&] { return static_cast<int64_t>(rng.below(2'000'000)) - 1'000'000; };
  for (int i = 0; i < 2000; ++i) {
    const int64_t a = draw();
    const int64_t b = draw();
    EXPECT_EQ(add_decimals(std::to_string(a), std::to_string(b)), std::to_string(a + b));
    EXPECT_EQ(add_decimals(std::to_string(a) + "e-3", std::to_string(b) + "e-1"),
              add_decimals(std::to_string(a + 100 * b) + "e-3", "0"));
  }
}

}  // namespace
}  // namespace drumlin
