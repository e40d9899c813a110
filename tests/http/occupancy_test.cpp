// Which connections a port serves when it is full.
#include "http/occupancy.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/http/world.h"

namespace drumlin::http::test {
namespace {

using Place = Occupancy::Place;

struct OccupancyTest : ::testing::Test {
  Occupancy::SeatPtr enter(Occupancy& port) {
    auto seat = std::make_shared<Occupancy::Seat>(Occupancy::Seat{world, nullptr});
    return port.enter(seat) ? seat : nullptr;
  }
  static RequestKind any_kind(const RequestHead& /*head*/) { return RequestKind::kOrdinary; }
  World world;
};

TEST_F(OccupancyTest, TheOldestSpareConnectionMakesRoom) {
  Occupancy port({.ordinary = 1, .spare = 16, .watchers = 1, .kind_of = any_kind});
  const auto watcher = enter(port);
  ASSERT_TRUE(port.move(watcher, Place::kWatcher));
  const auto ordinary = enter(port);
  EXPECT_EQ(ordinary->place, Place::kOrdinary);
  const auto probe = enter(port);
  EXPECT_FALSE(port.move(probe, Place::kOrdinary));
  EXPECT_FALSE(port.move(probe, Place::kWatcher));
  ASSERT_TRUE(port.move(probe, Place::kProbe));
  std::vector<Occupancy::SeatPtr> idle(15 + 32);
  for (auto& each : idle)
    ASSERT_NE(each = enter(port), nullptr);
  EXPECT_TRUE(port.is_behind());
  for (size_t i = 0; i < idle.size(); ++i) {
    EXPECT_EQ(port.move(idle[i], Place::kProbe), i >= 32) << i;
    port.leave(idle[i]);
  }
  EXPECT_FALSE(port.is_behind());
}

TEST_F(OccupancyTest, PortsShareFileDescriptors) {
  const auto files = std::make_shared<Guarded<size_t>>(size_t{1});
  Occupancy s3({.ordinary = 10, .spare = 1, .shared_files = files});
  Occupancy api({.spare = 16, .watchers = 10, .kind_of = any_kind, .shared_files = files});
  const auto watcher = enter(api);
  ASSERT_TRUE(api.move(watcher, Place::kWatcher));
  const auto refused = enter(s3);
  EXPECT_EQ(refused->place, Place::kSpare);
  EXPECT_EQ(enter(s3), nullptr);
  api.leave(watcher);
  EXPECT_EQ(enter(s3)->place, Place::kOrdinary);
  const auto late = enter(api);
  EXPECT_FALSE(api.move(late, Place::kWatcher));
  EXPECT_TRUE(api.move(late, Place::kProbe));
}

}  // namespace
}  // namespace drumlin::http::test
