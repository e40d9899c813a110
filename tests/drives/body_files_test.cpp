// Body files on one drive: writing, ranges, damage and repair.
#include "tests/drives/fixture.h"

namespace drumlin::drives::test {
namespace {

using BodyFilesTest = DrivesTest;

TEST(BodyFileFormat, NamesAndTrailerAreFrozen) {
  const FileId fragment{3, 0x40001, 0x90001, 5, 0x70001};
  EXPECT_EQ((FileId{3, 0x40001, 0, 0, 0}.path()), "large/3/0000000000040001");
  EXPECT_EQ(fragment.path(), "large/3/0000000000040001-90001-5-70001");
  EXPECT_EQ(FileId::of_name(3, "0000000000040001-90001-5-70001"), fragment);
  for (const char* other :
       {"", "40001", "0000000000040001.part", "0000000000040001-0-1-1", "lost+found"})
    EXPECT_EQ(FileId::of_name(3, other), std::nullopt) << other;
  const Trailer trailer{{1, 2, 3, 4, 5}, {6, 7, {8}}, {9}};
  const std::string bytes = trailer.encode();
  EXPECT_EQ(hex(std::string_view(bytes).substr(0, bytes.size() - 8)),
            "01000000"
            "0200000000000000"
            "0300000000000000"
            "04000000"
            "0500000000000000"
            "0600000000000000"
            "07000000"
            "0100000008000000"
            "0100000009000000"
            "01000000"
            "4c000000");
  EXPECT_EQ(Trailer::decode(bytes).value(), trailer);
}

TEST_F(BodyFilesTest, TheLengthOfAFileFollowsFromItsContent) {
  run({}, [&] {
    uint64_t body = 0;
    for (const size_t size : {size_t{1}, size_t{kPieceBytes}, size_t{kPieceBytes} + 1,
                              size_t{kChunk}, (2 * size_t{kChunk}) + 1}) {
      ASSERT_TRUE(store(id_of(++body), bytes_of(1, size)).ok());
      EXPECT_EQ(files->list(id_of(body).shard).value().back().bytes, file_bytes(size, kChunk));
    }
  });
}

TEST_F(BodyFilesTest, EveryRangeAroundPiecesIsRead) {
  run({}, [&] {
    const std::string bytes = bytes_of(1, kChunk + kPieceBytes + 1);
    ASSERT_TRUE(store(id_of(1), bytes).ok());
    const std::vector<uint64_t> edges = {
        0, 1, kPieceBytes - 1, kPieceBytes, kPieceBytes + 1, kChunk - 1, kChunk, UINT64_MAX};
    for (uint32_t chunk = 0; chunk < 2; ++chunk) {
      const std::string whole = bytes.substr(size_t{chunk} * kChunk, kChunk);
      for (const uint64_t first : edges) {
        for (const uint64_t count : edges) {
          const std::string expected = first < whole.size() ? whole.substr(first, count) : "";
          EXPECT_TRUE(files->read(id_of(1), chunk, first, count)->view() == expected);
          EXPECT_TRUE(files->read_cached(id_of(1), chunk, first, count)->view() == expected);
        }
      }
    }
    EXPECT_EQ(files->read(id_of(1), 2, 0, 1).code(), Code::kNotFound);
  });
}

TEST_F(BodyFilesTest, APartialFileIsReadButDoesNotCountAfterARestart) {
  const std::string bytes = bytes_of(1, kChunk + 5);
  run({}, [&] {
    ASSERT_TRUE(write(id_of(1), bytes, 1).ok());
    EXPECT_EQ(files->read(id_of(1), 1, 0, 9)->view(), bytes.substr(kChunk));
    EXPECT_EQ(files->lacking(id_of(1), content_of(bytes)).chunks, std::vector<uint32_t>{0});
    EXPECT_EQ(files->finish(id_of(1), content_of(bytes)).code(), Code::kFailedPrecondition);
    EXPECT_TRUE(files->list(1)->empty());
    EXPECT_EQ(device("").body_files(), 1U);
  });
  run({}, [&] {
    EXPECT_EQ(files->lacking(id_of(1), content_of(bytes)).chunks.size(), 2U);
    EXPECT_TRUE(files->list(1)->empty());
    EXPECT_EQ(device("").body_files(), 0U);
  });
}

TEST_F(BodyFilesTest, ANewFileIsRefusedWhileTooManyArePartial) {
  max_partial_files = 2;
  const std::string bytes = bytes_of(1, kChunk + 5);
  run({}, [&] {
    ASSERT_TRUE(write(id_of(1), bytes, 0).ok());
    ASSERT_TRUE(write(id_of(2), bytes, 0).ok());
    EXPECT_EQ(files->admit(id_of(3)).code(), Code::kUnavailable);
    EXPECT_TRUE(files->admit(id_of(1)).ok());
    ASSERT_TRUE(store(id_of(1), bytes).ok());
    EXPECT_TRUE(files->admit(id_of(3)).ok());
  });
}

TEST_F(BodyFilesTest, AClosedPartialFileKeepsItsChunksAndNeedsNoDescriptor) {
  max_partial_files = 1;
  const std::string bytes = bytes_of(1, kChunk + 5);
  run({}, [&] {
    ASSERT_TRUE(write(id_of(1), bytes, 1).ok());
    files->close_partial(id_of(1));
    EXPECT_TRUE(files->admit(id_of(2)).ok());
    EXPECT_TRUE(files->list(1)->empty());
    EXPECT_EQ(files->read(id_of(1), 1, 0, 9)->view(), bytes.substr(kChunk));
    ASSERT_TRUE(write(id_of(1), bytes, 0).ok());
    files->close_partial(id_of(1));
    ASSERT_TRUE(files->finish(id_of(1), content_of(bytes)).ok());
    EXPECT_EQ(files->read(id_of(1), 1, 0, 9)->view(), bytes.substr(kChunk));
  });
}

TEST_F(BodyFilesTest, APartialFileStaysIfTheDriveToWhichItMovesIsFull) {
  const std::string bytes = bytes_of(1, kChunk + 5);
  device("/a");
  run({"/a"}, [&] {
    ASSERT_TRUE(write(id_of(1), bytes, 1).ok());
    ASSERT_TRUE(set->remove("/a", false).ok());
    device("").is_full = true;
    files->close_partial(id_of(1));
    EXPECT_EQ(files->read(id_of(1), 1, 0, 9).value().view(), bytes.substr(kChunk));
    device("").is_full = false;
    files->close_partial(id_of(1));
    EXPECT_EQ(files->read(id_of(1), 1, 0, 9).value().view(), bytes.substr(kChunk));
    EXPECT_EQ(device("/a").body_files(), 0U);
  });
}

TEST_F(BodyFilesTest, ALateChunkOfACompleteBodyIsDiscardedWhenItIsClosed) {
  const std::string bytes = bytes_of(1, kChunk + 5);
  run({}, [&] {
    ASSERT_TRUE(store(id_of(1), bytes).ok());
    ASSERT_TRUE(write(id_of(1), bytes, 1).ok());
    EXPECT_EQ(device("").body_files(), 2U);
    files->close_partial(id_of(1));
    EXPECT_EQ(device("").body_files(), 1U);
  });
}

TEST_F(BodyFilesTest, WrongChunksAreRefused) {
  run({}, [&] {
    const Blob chunk("abc");
    EXPECT_EQ(files->write(id_of(1), 3, 0, chunk.crc32c() + 1, chunk).code(),
              Code::kInvalidArgument);
    EXPECT_EQ(files->write(id_of(2), 2, 0, chunk.crc32c(), chunk).code(), Code::kInvalidArgument);
    ASSERT_TRUE(write(id_of(3), "abc", 0).ok());
    EXPECT_EQ(files->finish(id_of(3), content_of("abd")).code(), Code::kFailedPrecondition);
  });
}

TEST_F(BodyFilesTest, OnlyTheDamagedChunkIsNeededForARepair) {
  run({}, [&] {
    const std::string bytes = bytes_of(1, 3 * size_t{kChunk});
    ASSERT_TRUE(store(id_of(1), bytes).ok());
    (*device("").memory.files.at(id_of(1).path()))[kChunk + kPieceBytes] ^= 1;
    EXPECT_TRUE(files->read(id_of(1), 1, 0, kPieceBytes).ok());
    EXPECT_EQ(files->read_cached(id_of(1), 1, kPieceBytes, 1).code(), Code::kWouldBlock);
    EXPECT_EQ(files->read(id_of(1), 1, kPieceBytes, 1).code(), Code::kCorrupt);
    EXPECT_EQ(files->lacking(id_of(1), content_of(bytes)).chunks, std::vector<uint32_t>{1});
    ASSERT_TRUE(write(id_of(1), bytes, 1).ok());
    ASSERT_TRUE(files->finish(id_of(1), content_of(bytes)).ok());
    EXPECT_TRUE(files->damaged().empty());
    EXPECT_TRUE(device("").memory.files.at(id_of(1).path())->starts_with(bytes));
  });
}

TEST_F(BodyFilesTest, AnyDamageOfTheTrailerIsFoundAndRepairedFromTheFileItself) {
  const std::string bytes = bytes_of(1);
  run({}, [&] { ASSERT_TRUE(store(id_of(1), bytes).ok()); });
  const std::string intact = *device("").memory.files.at(id_of(1).path());
  for (size_t at = bytes.size(); at < intact.size(); ++at) {
    (*device("").memory.files.at(id_of(1).path()))[at] ^= 4;
    run({}, [&] {
      EXPECT_EQ(files->read(id_of(1), 0, 0, 1).code(), Code::kCorrupt) << at;
      EXPECT_TRUE(files->finish(id_of(1), content_of(bytes)).ok());
    });
    ASSERT_EQ(*device("").memory.files.at(id_of(1).path()), intact);
  }
}

TEST_F(BodyFilesTest, AFileUnderAnotherNameIsNotServed) {
  run({}, [&] {
    store_bodies(2, 3);
    ASSERT_TRUE(device("").rename(id_of(2).path(), id_of(4).path()).ok());
    EXPECT_EQ(files->read(id_of(4), 0, 0, 1).code(), Code::kCorrupt);
  });
}

TEST_F(BodyFilesTest, FewFilesStayOpenAndRemovedOnesAreClosed) {
  run({}, [&] {
    store_bodies(1, 200);
    EXPECT_EQ(readable(1, 200), 199U);
    EXPECT_EQ(device("").memory.open_now, ReaderCache::kMaxFiles);
    for (uint64_t body = 1; body < 200; ++body)
      ASSERT_TRUE(files->remove(decide(id_of(body), Testimony::kUnneeded).proof.value()).ok());
    EXPECT_EQ(readable(1, 200), 0U);
    EXPECT_EQ(device("").memory.open_now, 0U);
  });
}

}  // namespace
}  // namespace drumlin::drives::test
