// Moments and prunes of a backup during which the clocks have jumped.
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "backup/prune.h"
#include "backup/restore.h"
#include "backup/save.h"
#include "tests/backup/fakes.h"

namespace drumlin::backup {
namespace {

constexpr Duration kYearOfError = 365 * 24h;
constexpr char kRefusedMoment[] = "refused";

struct JumpingClocks : testing::Test {
  void set_error(Duration error) {
    clock_error = error;
    static_cast<drumlin::test::CrankedClock&>(world.clock()).wall_ahead = error;
  }
  // The value stays for a minute, in the midst of which its moment lies.
  void write(const std::string& value) {
    cluster.put("b", "k", value);
    world.pause(30s);
    moments[value] = world.clock().wall() - clock_error;
    world.pause(30s);
  }
  void cut() {
    ASSERT_TRUE(save(cluster, files, {}).ok());
    world.pause(1min);
  }
  // Only cut 3 of 5 has a false date.
  void add_cuts_with_error(Duration error) {
    for (const std::string name : {"1", "2", "3", "4", "5"}) {
      set_error(name == "3" ? error : 0s);
      write(name);
      write(name + " again");
      cut();
    }
  }
  std::string value_at_moment_of(const std::string& value) {
    test::FakeCluster target(world);
    const auto restored = restore(target, files, {.at = moments.at(value)});
    if (restored.is(Code::kInvalidArgument)) return kRefusedMoment;
    return restored.ok() ? target.content[{"b", "k"}].second : restored.status().to_string();
  }
  void rewrite_as_earlier_release() {
    for (uint64_t number = 1; number <= 5; ++number) {
      Manifest manifest = read_manifest(files, number).value();
      manifest.earliest = manifest.own_date = std::nullopt;
      files.all.erase(FileName{FileName::Kind::kCut, number}.text());
      ASSERT_TRUE(write_manifest(files, manifest).ok());
    }
  }

  test::SeededWorld world;
  test::FakeCluster cluster{world};
  test::Files files;
  Duration clock_error{};
  std::map<std::string, WallTime> moments;  // by the value that the key had, in true time
};

struct FalseDate : JumpingClocks, testing::WithParamInterface<int> {};

TEST_P(FalseDate, SpoilsOnlyTheMomentsNextToItsCut) {
  world.run([&] {
    add_cuts_with_error(GetParam() * kYearOfError);
    EXPECT_EQ(value_at_moment_of("2"), "2");
    EXPECT_EQ(value_at_moment_of("3"), kRefusedMoment);
    EXPECT_EQ(value_at_moment_of("4"), kRefusedMoment);
    EXPECT_EQ(value_at_moment_of("5"), "5");
  });
}

TEST_P(FalseDate, NeitherShortensNorLengthensThePeriodOfAPrune) {
  world.run([&] {
    add_cuts_with_error(GetParam() * kYearOfError);
    const auto first_kept = [&](Duration within) {
      return prune(world, files, {.keep_within = within, .dry_run = true})->first;
    };
    EXPECT_EQ(first_kept(1min), 4u);
    EXPECT_EQ(first_kept(10min), 1u);
  });
}

INSTANTIATE_TEST_SUITE_P(AheadAndBehind, FalseDate, testing::Values(1, -1));

TEST_F(JumpingClocks, OldCutsAfterAJumpForwardAreRestoredOnlyByNumber) {
  world.run([&] {
    add_cuts_with_error(kYearOfError);
    rewrite_as_earlier_release();
    EXPECT_EQ(value_at_moment_of("2"), "2");
    EXPECT_EQ(value_at_moment_of("5"), kRefusedMoment);
    test::FakeCluster target(world);
    ASSERT_TRUE(restore(target, files, {}).ok());
    EXPECT_EQ(target.content, cluster.content);
  });
}

TEST_F(JumpingClocks, OldCutsAroundAJumpBackKeepTheirMoments) {
  world.run([&] {
    add_cuts_with_error(-kYearOfError);
    rewrite_as_earlier_release();
    EXPECT_EQ(value_at_moment_of("2"), "2");
    EXPECT_EQ(value_at_moment_of("5"), "5");
  });
}

TEST_F(JumpingClocks, AMomentThatMayLackAChangeFromTheFutureIsRefused) {
  world.run([&] {
    write("saved");
    cut();
    write("first");
    write("second");
    set_error(kYearOfError);
    write("ahead");
    set_error(0s);
    cut();
    EXPECT_EQ(value_at_moment_of("first"), "first");
    EXPECT_EQ(value_at_moment_of("ahead"), kRefusedMoment);
  });
}

}  // namespace
}  // namespace drumlin::backup
