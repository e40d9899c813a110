// Space: the marks, what passes at each of them, and what counts as taken between two looks.
#include "replica/disk/space.h"

#include <gtest/gtest.h>

#include "shard/command.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

using Level = Space::Level;

constexpr uint64_t kReserve = 100'000;

template <typename T>
std::string bytes_of(T payload) {
  shard::Command command;
  command.payload = std::move(payload);
  return shard::encode(command);
}

std::string put_of(size_t bytes) {
  const std::string body(bytes, 'x');
  shard::Put put;
  put.body = body;
  return bytes_of(put);
}
std::string del() {
  return bytes_of(shard::Delete{"b", 1, 1, "k"});
}

struct SpaceTest : ::testing::Test {
  SpaceTest() {
    world.its_disk = &storage.disk();
    Options options;
    options.reserve_bytes = kReserve;
    services.emplace(storage.services(world, world.observer(), options));
    space.emplace(*services);
    space->set_on_change([this](Level level) { changes.push_back(level); });
  }
  // The disk is looked at when so much is free.
  Level look(uint64_t free) {
    storage.disk().free_bytes = free;
    world.run([&] { EXPECT_TRUE(space->look().ok()); });
    return space->level();
  }
  bool admits(const std::string& command) { return space->admit(command).ok(); }
  void append(size_t bytes) {
    storage.wal().append(
        {wal::Record{GroupId(0), 1, Term(1), ++last, Blob(std::string(bytes, 'x'))}});
    space->log_grew();
  }

  drumlin::test::World world;
  drumlin::test::Storage storage;
  std::optional<Services> services;
  std::optional<Space> space;
  std::vector<Level> changes;
  LogIndex last;
};

TEST_F(SpaceTest, WithPlentyAllPasses) {
  EXPECT_EQ(look(kReserve + 10'000), Level::kPlenty);
  EXPECT_TRUE(admits(put_of(1000)));
  EXPECT_TRUE(admits(del()));
  EXPECT_TRUE(space->admits_entries(1000));
  EXPECT_TRUE(changes.empty());
}

TEST_F(SpaceTest, BelowTheReserveOnlyWhatTakesNothing) {
  EXPECT_EQ(look(kReserve - 1), Level::kShort);
  EXPECT_TRUE(space->admit(put_of(0)).is(Code::kNoSpace));
  EXPECT_TRUE(admits(del()));
  EXPECT_TRUE(space->admits_entries(1000)) << "another node leads, and may have more";
  EXPECT_EQ(changes, std::vector<Level>{Level::kShort});
}

TEST_F(SpaceTest, BelowHalfOfItOnlyDeletesAndThenNothing) {
  EXPECT_EQ(look(kReserve / 2 - 1), Level::kFull);
  EXPECT_TRUE(space->admit(put_of(0)).is(Code::kNoSpace));
  EXPECT_TRUE(admits(del()));
  EXPECT_FALSE(space->admits_entries(0));
  EXPECT_TRUE(space->admits_deletes(100));
  look(kReserve / 3);
  EXPECT_TRUE(space->admit(del()).is(Code::kNoSpace));
  EXPECT_FALSE(space->admits_deletes(100));
  EXPECT_TRUE(space->admits_snapshot(100)) << "it may be the only way to get deletes";
}

TEST_F(SpaceTest, ALargeReserveNeedNotBeFreeForADelete) {
  services->options.reserve_bytes = 1u << 30;
  EXPECT_EQ(look(40u << 20), Level::kFull);
  EXPECT_TRUE(admits(del()));
}

TEST_F(SpaceTest, ComesBackByItselfButNotForALittle) {
  look(0);
  EXPECT_EQ(look(kReserve / 2 + 10), Level::kFull) << "a level does not flicker";
  EXPECT_EQ(look(kReserve / 2 + kReserve / 8), Level::kShort);
  EXPECT_TRUE(admits(del()));
  EXPECT_EQ(look(kReserve + 10), Level::kShort);
  EXPECT_EQ(look(kReserve + kReserve / 4), Level::kPlenty);
  EXPECT_TRUE(admits(put_of(1000)));
  EXPECT_EQ(changes, (std::vector<Level>{Level::kFull, Level::kShort, Level::kPlenty}));
}

TEST_F(SpaceTest, WhatWasAppendedSinceCountsAsTaken) {
  look(kReserve + 10'000);
  EXPECT_TRUE(admits(put_of(5000)));
  append(6000);  // not written yet
  EXPECT_FALSE(admits(put_of(5000)));
  EXPECT_TRUE(admits(put_of(1000)));
  storage.settle();
  EXPECT_FALSE(admits(put_of(5000))) << "written, but the disk was not asked again";
  append(kReserve / 2 - 1000);
  EXPECT_FALSE(admits(put_of(0)));
  EXPECT_TRUE(admits(del()));
  EXPECT_TRUE(space->admits_entries(1000));
  EXPECT_FALSE(space->admits_entries(10'000)) << "one large message";
  append(10'000);
  EXPECT_FALSE(space->admits_entries(0));
  append(kReserve / 8);
  EXPECT_FALSE(admits(del()));
  EXPECT_TRUE(changes.empty()) << "the disk has not said so yet";
}

TEST_F(SpaceTest, AtALookOnlyWhatIsStillQueuedCounts) {
  append(6000);
  storage.settle();
  look(kReserve + 10'000);
  EXPECT_TRUE(admits(put_of(9000)));
  append(6000);
  look(kReserve + 10'000);
  EXPECT_FALSE(admits(put_of(9000)));
}

TEST_F(SpaceTest, WhatIsTakenAndNotYetAppendedCountsAsTaken) {
  look(kReserve / 2 + 10'000);
  EXPECT_TRUE(space->admits_entries(6000));
  space->took(6000);
  EXPECT_FALSE(space->admits_entries(6000));
  EXPECT_TRUE(space->admits_old_entries(6000));
  space->took(30'000);
  EXPECT_FALSE(space->admits_old_entries(6000));
  look(kReserve / 2 + 10'000);
  EXPECT_FALSE(space->admits_entries(6000)) << "it may have come while the disk was asked";
  look(kReserve / 2 + 10'000);
  EXPECT_TRUE(space->admits_entries(6000));
}

TEST_F(SpaceTest, WhatIsProposedAndNotYetAppendedCountsAsTaken) {
  look(kReserve + 10'000);
  services->uncommitted_bytes = 8000;
  EXPECT_FALSE(admits(put_of(5000)));
  EXPECT_TRUE(admits(put_of(1000)));
}

TEST_F(SpaceTest, ALogWithoutRoomIsAFullDisk) {
  look(10 * kReserve);
  storage.disk().full_in = storage.disk().full_for = 3;
  append(1);
  EXPECT_EQ(space->level(), Level::kPlenty);
  storage.meanwhile(250ms, [&] {
    ASSERT_TRUE(storage.wal().out_of_space());
    space->log_grew();
    EXPECT_EQ(space->level(), Level::kFull);
    EXPECT_EQ(look(10 * kReserve), Level::kFull) << "whatever the disk says";
  });
  EXPECT_EQ(storage.wal().durable(), Lsn(1));
  EXPECT_EQ(look(10 * kReserve), Level::kPlenty);
}

TEST_F(SpaceTest, TheReserveFollowsTheDisksSize) {
  services->options.reserve_bytes = 0;
  look(1 << 20);  // of a tebibyte
  EXPECT_EQ(space->reserve_bytes(), uint64_t{1} << 30);
  storage.disk().total_bytes = 500 << 20;
  look(1 << 20);
  EXPECT_EQ(space->reserve_bytes(), uint64_t{50} << 20);
}

TEST_F(SpaceTest, AWriteAtTheStartMustLeaveAQuarterOfTheReserve) {
  storage.disk().free_bytes = kReserve / 4 + 5000;
  world.run([&] {
    EXPECT_TRUE(check_room_at_start(*services, 5000).ok());
    const Status refused = check_room_at_start(*services, 5007);
    EXPECT_TRUE(refused.is(Code::kNoSpace));
    EXPECT_NE(refused.message().find("free 7 more bytes"), std::string::npos) << refused.message();
    services->options.reserve_bytes = 1u << 30;
    storage.disk().free_bytes = 17u << 20;
    EXPECT_TRUE(check_room_at_start(*services, 1u << 20).ok()) << "16 MiB are enough";
  });
}

TEST_F(SpaceTest, AFlushMustFitWhateverTheMark) {
  look(1000);
  EXPECT_FALSE(space->holds_flush());
  append(kReserve);
  storage.settle();
  look(kReserve / 4);
  EXPECT_TRUE(space->holds_flush()) << "the length of the log says nothing about it";
}

}  // namespace
}  // namespace drumlin::replica
