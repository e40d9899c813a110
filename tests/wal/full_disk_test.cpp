// wal: a disk without room. A write that did not fit is done again, and nothing of it counts before it has.
#include <gtest/gtest.h>

#include "log_fixture.h"

namespace drumlin::wal::test {
namespace {

// The next writes find no room, so many of them.
void fill(Boot& boot, uint64_t writes) {
  boot.machine.disk().full_in = boot.machine.disk().full_for = writes;
}

TEST(FullDisk, AWriteWaitsForRoomAndIsDoneAgainWhole) {
  Boot boot;
  ASSERT_TRUE(boot.open());
  const std::vector<Record> records{
      entry(1, 1, 1, "before"), entry(1, 2, 1, std::string(3000, 'x')), entry(2, 1, 1, "after")};
  ASSERT_TRUE(boot.append({records[0]}));
  fill(boot, 5);
  const uint64_t syncs = boot.machine.disk().syncs;
  std::vector<Lsn> told;
  boot.wal->set_on_durable([&](Lsn lsn) {
    EXPECT_FALSE(boot.wal->out_of_space());
    told.push_back(lsn);
  });
  boot.wal->append({records[1]});
  bool seen_full = false;
  ASSERT_TRUE(boot.machine.run([&] {
    boot.machine.sleep_for(150ms).ignore();
    seen_full = boot.wal->out_of_space();
    EXPECT_TRUE(boot.wal->writing_since().has_value());
    EXPECT_EQ(boot.wal->durable(), Lsn(1));
    boot.wal->append({records[2]});  // may come, and waits
    EXPECT_TRUE(boot.wal->wait_durable(Lsn(3), kNever).ok());
  }));
  EXPECT_TRUE(seen_full);
  EXPECT_EQ(told, (std::vector<Lsn>{Lsn(2), Lsn(3)}));
  EXPECT_EQ(boot.machine.disk().syncs, syncs + 2) << "what did not fit was not synced";
  EXPECT_EQ(boot.read(1, 1, 2)->back(), records[1]);

  Boot again(boot.image());
  ASSERT_TRUE(again.open());
  ASSERT_TRUE(again.status.ok()) << again.status.to_string();
  EXPECT_EQ(again.found, records);
}

TEST(FullDisk, ANewFileWaitsForRoom) {
  Wal::Options options;
  options.segment_bytes = 1000;
  Boot boot(Image{}, options);
  ASSERT_TRUE(boot.open());
  ASSERT_TRUE(boot.append({entry(1, 1, 1, std::string(900, 'a'))}));
  fill(boot, 3);  // the header of the next file
  ASSERT_TRUE(boot.append({entry(1, 2, 1, std::string(900, 'b'))}));
  EXPECT_EQ(log_files_in(boot.image()).size(), 2u);
  Boot again(boot.image(), options);
  ASSERT_TRUE(again.open());
  ASSERT_TRUE(again.status.ok()) << again.status.to_string();
  EXPECT_EQ(again.found.size(), 2u);
}

// Who looks for a disk that hangs must see it, also if the log had to sync the file before.
TEST(FullDisk, WhileANewFileWaitsForRoomAWriteIsUnderWay) {
  Wal::Options options;
  options.segment_bytes = 1000;
  options.sync = SyncPolicy::kNever;
  Boot boot(Image{}, options);
  ASSERT_TRUE(boot.open());
  ASSERT_TRUE(boot.append({entry(1, 1, 1, std::string(900, 'a'))}));
  fill(boot, 1000);
  boot.wal->append({entry(1, 2, 1, std::string(900, 'b'))});
  ASSERT_TRUE(boot.machine.run([&] {
    boot.machine.sleep_for(150ms).ignore();
    EXPECT_TRUE(boot.wal->out_of_space());
    EXPECT_TRUE(boot.wal->writing_since().has_value());
    boot.wal.reset();
  }));
}

// Zeros that were taken ahead before the disk was full must not lie between this file and the next.
TEST(FullDisk, ZerosThatFitInPartAreCutWithTheOthers) {
  Wal::Options options;
  options.segment_bytes = 4000;
  options.grow_bytes = 2000;
  Boot boot(Image{}, options);
  ASSERT_TRUE(boot.open());
  fill(boot, 1);
  ASSERT_TRUE(boot.append({entry(1, 1, 1, std::string(1000, 'a'))}));
  ASSERT_TRUE(boot.append({entry(1, 2, 1, std::string(3500, 'b'))}));
  const Location last = *boot.wal->locate(GroupId(1), LogIndex(1));
  EXPECT_EQ(boot.image().files.at(first_file()).size(), last.offset + last.length);
  Boot again(boot.image(), options);
  ASSERT_TRUE(again.open());
  ASSERT_TRUE(again.status.ok()) << again.status.to_string();
}

TEST(FullDisk, NoZerosAreWrittenAheadUnlessAllowed) {
  Wal::Options options;
  options.grow_bytes = 2000;
  Boot boot(Image{}, options);
  ASSERT_TRUE(boot.open());
  const auto zeros_after = [&boot](uint64_t index) -> size_t {
    EXPECT_TRUE(boot.append({entry(1, index, 1, std::string(3000, 'a'))}));
    const Location last = *boot.wal->locate(GroupId(1), LogIndex(index));
    return boot.image().files.at(first_file()).size() - (last.offset + last.length);
  };
  boot.wal->allow_growth(false);
  EXPECT_LT(zeros_after(1), 100u);
  boot.wal->allow_growth(true);
  EXPECT_GT(zeros_after(2), 1000u);
}

TEST(FullDisk, AStopDoesNotWaitForRoom) {
  Boot boot;
  ASSERT_TRUE(boot.open());
  ASSERT_TRUE(boot.append({entry(1, 1, 1, "kept")}));
  fill(boot, 1000);
  boot.wal->append({entry(1, 2, 1, std::string(3000, 'x'))});
  Status closed;
  ASSERT_TRUE(boot.machine.run([&] {
    boot.machine.sleep_for(250ms).ignore();
    closed = boot.wal->close();
  }));
  EXPECT_TRUE(closed.is(Code::kNoSpace)) << closed.to_string();
  EXPECT_EQ(boot.wal->durable(), Lsn(1));

  Boot again(boot.image());
  ASSERT_TRUE(again.open());
  ASSERT_TRUE(again.status.ok()) << again.status.to_string();
  EXPECT_EQ(again.found, (std::vector<Record>{entry(1, 1, 1, "kept")}));
}

TEST(FullDisk, ADestroyedLogDoesNotWaitForRoom) {
  Boot boot;
  ASSERT_TRUE(boot.open());
  fill(boot, 1000);
  boot.wal->append({entry(1, 1, 1, "x")});
  ASSERT_TRUE(boot.machine.run([&] {
    boot.machine.sleep_for(250ms).ignore();
    boot.wal.reset();
  }));
  EXPECT_GT(boot.machine.disk().full_in, 900u);
}

TEST(FullDisk, AtTheStartItIsAnError) {
  Boot boot;
  fill(boot, 1000);
  ASSERT_TRUE(boot.open());
  EXPECT_TRUE(boot.status.is(Code::kNoSpace)) << boot.status.to_string();

  Boot before;
  ASSERT_TRUE(before.open());
  ASSERT_TRUE(before.append({entry(1, 1, 1, "kept")}));
  const Image image = before.image();
  Boot full(image);
  fill(full, 1000);
  EXPECT_FALSE(full.open());
  EXPECT_NE(full.machine.halted().find("no_space"), std::string::npos) << full.machine.halted();
  Boot again(full.image());
  ASSERT_TRUE(again.open());
  EXPECT_EQ(again.found.size(), 1u);
}

TEST(FullDisk, ASyncThatFailsIsNeverTriedAgain) {
  Boot boot;
  ASSERT_TRUE(boot.open());
  fill(boot, 2);
  boot.machine.disk().fail_sync = true;
  const uint64_t syncs = boot.machine.disk().syncs;
  boot.wal->append({entry(1, 1, 1, "x")});
  EXPECT_FALSE(boot.machine.run([&] { boot.wal->wait_durable(Lsn(1), kNever).ignore(); }));
  EXPECT_EQ(boot.machine.disk().syncs, syncs + 1);
  EXPECT_NE(boot.machine.halted().find("cannot write and sync"), std::string::npos);
}

}  // namespace
}  // namespace drumlin::wal::test
