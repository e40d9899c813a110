#include "base/text/duration.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/support/property.h"

namespace drumlin {
namespace {

TEST(ParseDuration, ReadsUnitsAndFractions) {
  EXPECT_EQ(parse_duration_ms("500ms", 1000), 500U);
  EXPECT_EQ(parse_duration_ms("30s", 1), 30'000U);
  EXPECT_EQ(parse_duration_ms("1m30s", 1), 90'000U);
  EXPECT_EQ(parse_duration_ms("1.5s", 1), 1500U);
  EXPECT_EQ(parse_duration_ms("0.25000000000000000000000h", 1), 900'000U);
  EXPECT_EQ(parse_duration_ms("0.0000003125d", 1), 27U);
  EXPECT_EQ(parse_duration_ms("7d2h5m1s1ms", 1), 612'301'001U);
  EXPECT_EQ(parse_duration_ms("0s", 1), 0U);
}

TEST(ParseDuration, CountsABareNumberInTheBareUnit) {
  EXPECT_EQ(parse_duration_ms("30", 1), 30U);
  EXPECT_EQ(parse_duration_ms("30", 1000), 30'000U);
  EXPECT_EQ(parse_duration_ms("30", 0), std::nullopt);
}

TEST(ParseDuration, RefusesOtherTexts) {
  for (const char* text : {"",    "s",     "1.5",    "1m30",  "30s1m", "1s1s",   "1 s",  " 1s",
                           "1s ", "-1s",   "+1s",    "1S",    "1M",    "1w",     "1sec", ".5s",
                           "1.s", "1..5s", "1.2.3s", "1e3ms", "0.5ms", "1.0001s"}) {
    EXPECT_EQ(parse_duration_ms(text, 1), std::nullopt) << text;
  }
}

TEST(ParseDuration, RefusesWhatOverflows) {
  EXPECT_EQ(parse_duration_ms("18446744073709551.615s", 1), UINT64_MAX);
  for (const char* text : {"18446744073709551.616s", "18446744073709551s616ms", "213503982335d",
                           "18446744073709551616ms", "18446744073709552"}) {
    EXPECT_EQ(parse_duration_ms(text, 1000), std::nullopt) << text;
  }
}

TEST(ParseDuration, AddsItsParts) {
  test::hold([](uint16_t hours, uint16_t seconds, uint16_t ms) {
    const std::string thousandths = std::to_string(1000 + ms % 1000).substr(1);
    const std::string text =
        std::to_string(hours) + "h" + std::to_string(seconds) + "." + thousandths + "s";
    RC_ASSERT(parse_duration_ms(text, 1).value() ==
              uint64_t{hours} * 3'600'000 + uint64_t{seconds} * 1000 + ms % 1000U);
  });
}

TEST(FormatDuration, IsReadBack) {
  EXPECT_EQ(format_duration_ms(90'000), "1m30s");
  test::hold(
      [](uint64_t ms) { RC_ASSERT(parse_duration_ms(format_duration_ms(ms), 0).value() == ms); });
}

}  // namespace
}  // namespace drumlin
