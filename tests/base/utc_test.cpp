#include "base/utc.h"

#include <gtest/gtest.h>

#include <array>
#include <ctime>

#include "base/rng.h"

namespace drumlin {
namespace {

TEST(FormatUtc, AgreesWithStrftimeOverTheWholeRangeOfTimes) {
  Rng rng(1);
  for (int i = 0; i < 10'000; ++i) {
    const WallTime time{Duration(static_cast<int64_t>(rng.next()) / 100 * 99)};
    const time_t seconds =
        std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
    tm parts{};
    ASSERT_NE(gmtime_r(&seconds, &parts), nullptr);
    std::array<char, 64> wanted{};
    ASSERT_GT(std::strftime(wanted.data(), wanted.size(), "%a, %d %b %Y-%m %H:%M:%S", &parts), 0U);
    ASSERT_EQ(format_utc("%a, %d %b %Y-%m %H:%M:%S", time), wanted.data());
  }
}

TEST(FormatUtc, HasRoomForPatternsOfYearsAlone) {
  EXPECT_EQ(format_utc("%Y%Y%Y%Y%Y", WallTime()), "19701970197019701970");
  EXPECT_EQ(format_utc("", WallTime()), "");
}

}  // namespace
}  // namespace drumlin
