// Several drives: labels, failures, stalls, and the changes that operators make.
#include "tests/drives/fixture.h"

namespace drumlin::drives::test {
namespace {

class DriveSetTest : public DrivesTest {
 protected:
  DriveSetTest() {
    device("/a");
    device("/b");
  }
  static constexpr uint64_t kReserve = 1 << 30;
  const std::vector<std::string> both = {"/a", "/b/"};
};

TEST_F(DriveSetTest, FilesAreSpreadBySizeAndFoundAfterPathsAreSwapped) {
  device("/b").room = {uint64_t{3} << 40, uint64_t{3} << 40};
  run(both, [&] { store_bodies(1, 401); });
  EXPECT_EQ(device("").body_files(), 0U);
  EXPECT_NEAR(static_cast<double>(device("/a").body_files()), 100, 30);
  std::swap(runtime.machine.mounts["/a"], runtime.machine.mounts["/b"]);
  run(both, [&] { EXPECT_EQ(readable(1, 401), 400U); });
}

TEST_F(DriveSetTest, TwoFragmentsOfABodyGetDifferentDrives) {
  run(both, [&] {
    for (uint64_t body = 1; body < 20; ++body) {
      const FileId first{0, body, 9, 1, 9};
      const FileId second{0, body, 9, 3, 9};
      ASSERT_TRUE((body % 2 == 0 ? store(first, "cell") : write(first, "cell", 0)).ok());
      ASSERT_TRUE(files->write(second, kChunk, 0, crc32c("cell"), Blob("cell"), {first}).ok());
      ASSERT_EQ(device("/a").body_files(), body);
    }
  });
}

TEST_F(DriveSetTest, AMissingMountIsNotWrittenToAndItsDriveMayReturn) {
  run(both, [&] { store_bodies(1, 21); });
  const auto away = std::exchange(runtime.machine.mounts["/b"], std::make_shared<Device>());
  run(both, [&] {
    EXPECT_EQ(state_of("/b"), "missing");
    EXPECT_EQ(readable(1, 21), 20 - away->body_files());
    store_bodies(1, 21);
    EXPECT_TRUE(device("/b").memory.files.empty());
    runtime.machine.mounts["/b"] = away;
    wait(60s);
    EXPECT_EQ(state_of("/b"), "active");
    EXPECT_EQ(device("/a").body_files() + device("/b").body_files(), 20U);
    EXPECT_EQ(readable(1, 21), 20U);
  });
}

// As by a repair that began while the drive was away.
TEST_F(DriveSetTest, ADuplicateThatComesSoonAfterADriveHasReturnedIsRemoved) {
  run(both, [&] { store_bodies(1, 21); });
  const auto away = std::exchange(runtime.machine.mounts["/b"], std::make_shared<Device>());
  run(both, [&] {
    runtime.machine.mounts["/b"] = away;
    for (int waits = 0; waits < 60 && state_of("/b") != "active"; ++waits)
      wait(1s);
    wait(10s);
    for (const auto& [name, bytes] : away->memory.files) {
      if (name.starts_with(kBodyDirectory))
        device("/a").memory.files[name] = std::make_shared<std::string>(*bytes);
    }
    ASSERT_GT(device("/a").body_files() + device("/b").body_files(), 20U);
    wait(60s);
    EXPECT_EQ(device("/a").body_files() + device("/b").body_files(), 20U);
    EXPECT_EQ(readable(1, 21), 20U);
  });
}

TEST_F(DriveSetTest, DuplicatesGoSoonAfterAStallHasEnded) {
  for (const Duration stall : {18s, 24s, 28s}) {  // passes fail meanwhile, so their pauses grow
    run(both, [&] {
      store_bodies(1, 21);
      const Instant end = device("/b").stalled_until = runtime.clock().now() + stall;
      while (state_of("/b") != "stalled" && runtime.clock().now() < end)
        wait(1s);
      store_bodies(1, 21);
      ASSERT_GT(device("/a").body_files() + device("/b").body_files(), 20U);
      wait(end + 5s - runtime.clock().now());
      EXPECT_EQ(device("/a").body_files() + device("/b").body_files(), 20U);
    });
  }
}

// As after a short fragment was rebuilt on another drive.
TEST_F(DriveSetTest, AShortDuplicateGoesOnceAnyListingHasFoundIt) {
  run(both, [&] {
    store_bodies(1, 21);
    wait(100s);  // no pass is due any more
    for (const auto& [name, bytes] : device("/b").memory.files) {
      if (name.starts_with(kBodyDirectory))
        device("/a").memory.files[name] = std::make_shared<std::string>(bytes->substr(0, 1));
    }
    wait(5s);
    ASSERT_GT(device("/a").body_files() + device("/b").body_files(), 20U);
    ASSERT_TRUE(files->list(0).ok());
    wait(5s);
    EXPECT_EQ(device("/a").body_files() + device("/b").body_files(), 20U);
    EXPECT_EQ(readable(1, 21), 20U);
  });
}

// As when a folder was copied just before its drive is added.
TEST_F(DriveSetTest, AFileStaysUntilItsDuplicateIsSynced) {
  run({}, [&] {
    store_bodies(1, 2);
    device("/a");
    ASSERT_TRUE(set->add("/a").ok());
    const std::string name = id_of(1).path();
    device("/a").memory.files[name] = std::make_shared<std::string>(*device("").memory.files[name]);
    device("/a").memory.sync = Status(Code::kIo, "the bytes were only in the cache");
    wait(10s);
    EXPECT_EQ(device("").body_files(), 1U);
    EXPECT_EQ(state_of("/a"), "failed");
  });
}

TEST_F(DriveSetTest, OfTwoDuplicatesTheIntactOneStays) {
  run(both, [&] { store_bodies(1, 21); });
  for (const auto& [from, to] : {std::pair("/a", "/b"), std::pair("/b", "/a")}) {
    for (const auto& [name, bytes] : device(from).memory.files) {
      if (!name.starts_with(kBodyDirectory) || device(to).memory.files.contains(name)) continue;
      (*(device(to).memory.files[name] = std::make_shared<std::string>(*bytes)))[0] ^= 1;
    }
  }
  run(both, [&] {
    wait(60s);
    EXPECT_EQ(device("/a").body_files() + device("/b").body_files(), 20U);
    EXPECT_EQ(readable(1, 21), 20U);
    EXPECT_TRUE(files->damaged().empty());
  });
}

TEST_F(DriveSetTest, AFailedSyncFailsTheDriveUntilItIsAddedAgain) {
  run({"/a"}, [&] {
    store_bodies(1, 2);
    device("/a").memory.sync = Status(Code::kIo, "broken");
    EXPECT_EQ(store(id_of(2), bytes_of(2)).code(), Code::kUnavailable);
    EXPECT_EQ(state_of("/a"), "failed");
    EXPECT_EQ(readable(1, 3), 0U);
    store_bodies(2, 3);
    EXPECT_EQ(device("").body_files(), 1U);
  });
  device("/a").memory.sync = Status();
  run({"/a"}, [&] {
    wait(60s);
    EXPECT_EQ(state_of("/a"), "failed");
    ASSERT_TRUE(set->add("/a").ok());
    wait(60s);
    EXPECT_EQ(readable(1, 3), 2U);
    EXPECT_EQ(device("").body_files(), 0U);
  });
}

TEST_F(DriveSetTest, AReadOnlyDriveIsStillReadIfItHasTheLastCopies) {
  const auto read = [&](const std::string& expected) {
    return files->read_from_failed(id_of(1), content_of(expected), 0);
  };
  run({"/a"}, [&] {
    store_bodies(1, 2);
    device("/a").is_read_only = true;
    EXPECT_EQ(store(id_of(2), bytes_of(2)).code(), Code::kUnavailable);
    EXPECT_EQ(read(bytes_of(1)).code(), Code::kNotFound) << "other nodes have it";
    has_last_copies = true;
    EXPECT_EQ(read(bytes_of(1)).value().view(), bytes_of(1));
    EXPECT_EQ(read(bytes_of(7)).code(), Code::kNotFound) << "the file has other bytes";
    EXPECT_EQ(readable(1, 2), 0U) << "it does not count as stored";
    wait(10s);
    EXPECT_EQ(set->all().back()->read_queue, nullptr) << "the drive can be unmounted";
  });
  run({"/a"}, [&] {
    EXPECT_TRUE(read(bytes_of(1)).ok());
    EXPECT_EQ(set->add("/a").code(), Code::kFailedPrecondition);
    EXPECT_TRUE(read(bytes_of(1)).ok());
    device("/a").is_read_only = false;
    EXPECT_TRUE(set->add("/a").ok());
    EXPECT_EQ(readable(1, 2), 1U);
  });
}

TEST_F(DriveSetTest, AFileCountsOnlyAfterItsDirectoryWasSynced) {
  run({"/a"}, [&] {
    store_bodies(1, 2);
    device("/a").lacks_a_descriptor = true;
    EXPECT_EQ(store(id_of(3), bytes_of(3)).code(), Code::kUnavailable);
    const size_t syncs = device("/a").directory_syncs;
    EXPECT_TRUE(files->finish(id_of(3), content_of(bytes_of(3))).ok());
    EXPECT_GT(device("/a").directory_syncs, syncs);
  });
}

TEST_F(DriveSetTest, AStalledDriveReleasesItsCallersAndIsUsedAgain) {
  run(both, [&] {
    store_bodies(1, 21);
    const Instant began = runtime.clock().now();
    device("/b").stalled_until = began + 100s;
    EXPECT_EQ(readable(1, 21), device("/a").body_files());
    EXPECT_LT(runtime.clock().now() - began, 10s);
    EXPECT_EQ(state_of("/b"), "stalled");
    EXPECT_EQ(files->list(0).code(), Code::kUnavailable);
    store_bodies(21, 41);
    wait(40s);
    EXPECT_TRUE(files->list(0).ok());
    wait(70s);
    EXPECT_EQ(readable(1, 41), 40U);
  });
}

TEST_F(DriveSetTest, ADriveThatHangsDoesNotPreventTheStart) {
  run(both, [] {});
  device("/b").stalled_until = runtime.clock().now() + 100s;
  run(both, [&] {
    EXPECT_LT(runtime.clock().now() + 60s, device("/b").stalled_until);
    store_bodies(1, 5);
    wait(120s);
    EXPECT_EQ(state_of("/b"), "active");
  });
}

TEST_F(DriveSetTest, ARemovedDriveIsEmptiedFirstAndStaysRemoved) {
  run(both, [&] {
    store_bodies(1, 21);
    ASSERT_TRUE(set->remove("/b", false).ok());
    EXPECT_EQ(state_of("/b"), "draining");
    wait(60s);
    EXPECT_EQ(state_of("/b"), "");
    EXPECT_TRUE(device("/b").memory.files.empty());
    EXPECT_EQ(readable(1, 21), 20U);
    EXPECT_EQ(set->remove("/b", false).code(), Code::kNotFound);
  });
  run(both, [&] { EXPECT_EQ(state_of("/b"), "unlabelled"); });
}

TEST_F(DriveSetTest, ADriveIsNotRemovedWhileItsFilesHaveNoRoomElsewhere) {
  device("").room.free_bytes = 1 << 30;  // more than half full
  run({"/a"}, [&] {
    store_bodies(1, 5);
    ASSERT_TRUE(set->remove("/a", false).ok());
    wait(100s);
    EXPECT_EQ(state_of("/a"), "draining");
    EXPECT_EQ(store(id_of(5), bytes_of(5)).code(), Code::kNoSpace);
    ASSERT_TRUE(set->add("/b").ok());
    wait(100s);
    EXPECT_EQ(state_of("/a"), "");
    EXPECT_EQ(readable(1, 5), 4U);
  });
}

TEST_F(DriveSetTest, ADrainWaitsUntilAPausedUploadHasMoved) {
  const std::string bytes = bytes_of(1, kChunk + 5);
  run({"/a"}, [&] {
    ASSERT_TRUE(write(id_of(1), bytes, 0).ok());
    files->close_partial(id_of(1));
    ASSERT_TRUE(set->add("/b").ok());
    ASSERT_TRUE(set->remove("/a", false).ok());
    wait(60s);
    EXPECT_EQ(state_of("/a"), "draining");
    files->close_partial(id_of(1));
    wait(60s);
    EXPECT_EQ(state_of("/a"), "");
    ASSERT_TRUE(write(id_of(1), bytes, 1).ok());
    EXPECT_TRUE(files->finish(id_of(1), content_of(bytes)).ok());
  });
}

TEST_F(DriveSetTest, ALongListingIsNoStall) {
  run(both, [&] {
    store_bodies(1, 5);
    wait(5s);
    const uint64_t changes = set->changes();
    device("/a").time_to_list = 60s;
    EXPECT_EQ(files->list(0).value().size(), 2U);
    EXPECT_EQ(set->changes(), changes);
  });
}

TEST_F(DriveSetTest, ADirectoryThatCannotBeListedFailsItsDrive) {
  run(both, [&] {
    device("/a").unlistable = directory_of(0);
    EXPECT_EQ(files->list(0).status().code(), Code::kUnavailable);
    EXPECT_EQ(state_of("/a"), "failed");
    EXPECT_TRUE(files->list(0).ok());
  });
}

TEST_F(DriveSetTest, AnUploadThatOutgrowsItsDriveMovesToAnother) {
  device("/a").room.free_bytes = kReserve + 3 * uint64_t{kChunk};
  run({"/a"}, [&] {
    const std::string bytes = bytes_of(1, size_t{6} * kChunk);
    ASSERT_TRUE(store(id_of(1), bytes).ok());
    EXPECT_EQ(device("/a").body_files(), 0U);
    for (uint32_t chunk = 0; chunk < 6; ++chunk) {
      EXPECT_TRUE(files->read(id_of(1), chunk, 0, kChunk).value().view() ==
                  std::string_view(bytes).substr(size_t{chunk} * kChunk, kChunk));
    }
  });
}

TEST_F(DriveSetTest, ARepairThatOutgrowsItsDriveMovesToAnother) {
  run({"/a"}, [&] {
    const std::string bytes = bytes_of(1, size_t{6} * kChunk);
    ASSERT_TRUE(store(id_of(1), bytes).ok());
    (*device("/a").memory.files.at(id_of(1).path()))[0] ^= 1;
    ASSERT_EQ(files->read(id_of(1), 0, 0, kChunk).code(), Code::kCorrupt);
    device("/a").room.free_bytes = kReserve + 3 * uint64_t{kChunk};
    wait(5s);
    ASSERT_TRUE(write(id_of(1), bytes, 0).ok());
    ASSERT_TRUE(files->finish(id_of(1), content_of(bytes)).ok());
    EXPECT_TRUE(files->damaged().empty());
    EXPECT_EQ(device("/a").body_files(), 0U);
    EXPECT_TRUE(device("").memory.files.at(id_of(1).path())->starts_with(bytes));
  });
}

TEST_F(DriveSetTest, ADrainEndsAlthoughItsFilesDoNotFitTheOtherDataDrive) {
  run({"/b"}, [&] {
    ASSERT_TRUE(store(id_of(1), bytes_of(1, size_t{6} * kChunk)).ok());
    device("/a").room.free_bytes = kReserve + 3 * uint64_t{kChunk};
    ASSERT_TRUE(set->add("/a").ok());
    ASSERT_TRUE(set->remove("/b", false).ok());
    wait(100s);
    EXPECT_EQ(state_of("/b"), "");
    EXPECT_EQ(device("").body_files(), 1U);
  });
}

TEST_F(DriveSetTest, FilesLeaveTheSystemDriveWhenRoomReturnsAfterARestart) {
  device("/a").room.free_bytes = kReserve;
  run({"/a"}, [&] { store_bodies(1, 5); });
  run({"/a"}, [&] {
    wait(10s);
    EXPECT_EQ(device("").body_files(), 4U);
    device("/a").room.free_bytes = 2 * kReserve;
    wait(10s);
    EXPECT_EQ(device("/a").body_files(), 4U);
  });
}

TEST_F(DriveSetTest, OnlyFragmentsFitAFullNode) {
  device("").room.free_bytes = device("/a").room.free_bytes = kReserve;
  run({"/a"}, [&] {
    EXPECT_TRUE(set->is_full());
    EXPECT_EQ(store(id_of(1), bytes_of(1)).code(), Code::kNoSpace);
    EXPECT_TRUE(store({1, 1, 7, 0, 7}, bytes_of(1)).ok());
  });
}

TEST_F(DriveSetTest, OnlyEmptyDirectoriesAreAdded) {
  device("/b").memory.files["holiday.jpg"] = std::make_shared<std::string>();
  run({"/a"}, [&] {
    EXPECT_EQ(set->add("relative").code(), Code::kInvalidArgument);
    EXPECT_EQ(set->add("/nowhere").code(), Code::kFailedPrecondition);
    EXPECT_EQ(set->add("/b").code(), Code::kFailedPrecondition);
    store_bodies(1, 2);
  });
  runtime.machine.mounts[""] = std::make_shared<Device>();
  ++incarnation;
  run({"/a"}, [&] {
    EXPECT_EQ(set->add("/a").code(), Code::kFailedPrecondition);
    EXPECT_EQ(readable(1, 2), 0U);
    EXPECT_EQ(device("/a").body_files(), 1U);
  });
}

TEST_F(DriveSetTest, AChangeThatARestartWouldUndoIsNotConfirmed) {
  run({"/a"}, [&] {
    device("/b");
    device("").is_full = true;
    EXPECT_EQ(set->add("/b").code(), Code::kUnavailable);
    EXPECT_EQ(set->add("/b").code(), Code::kUnavailable);
    EXPECT_EQ(set->remove("/b", false).code(), Code::kUnavailable);
    device("").is_full = false;
    EXPECT_TRUE(set->add("/b").ok());
  });
  run({"/a"}, [&] { EXPECT_EQ(state_of("/b"), "active"); });
}

TEST_F(DriveSetTest, ADamagedTableLosesNoDrive) {
  run(both, [&] { store_bodies(1, 21); });
  (*device("").memory.files.at(std::string(kTableFile)))[20] ^= 1;
  run(both, [&] { EXPECT_EQ(readable(1, 21), 20U); });
}

}  // namespace
}  // namespace drumlin::drives::test
