// wal: what is lost of a damaged log, and what is not.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "log_fixture.h"
#include "tests/support/property.h"
#include "wal/salvage.h"

namespace drumlin::wal::test {
namespace {

// Batches of three groups over three files, at rest.
Image some_log(std::vector<Record>& records, const Wal::Options& options) {
  Boot boot(Image{}, options);
  EXPECT_TRUE(boot.open());
  for (uint64_t i = 1; i <= 6; ++i) {
    std::vector<Record> batch;
    for (uint64_t group = 1; group <= 3; ++group) {
      if (i % group != 0) continue;
      batch.push_back(entry(group, i, 1, std::string(20 * group, static_cast<char>('a' + i))));
      batch.push_back(entry(group, i + 1, 1, std::string(5, static_cast<char>('A' + i))));
    }
    records.insert(records.end(), batch.begin(), batch.end());
    EXPECT_TRUE(boot.append(batch));
  }
  EXPECT_TRUE(boot.close());
  return boot.image();
}

// A start that takes holes.
struct Holed : Boot {
  Holed(const Image& image, const Wal::Options& wal_options) : Boot(image, wal_options) {
    holes = [this](const Hole& hole, const Wal::Reread& again) -> Status {
      seen.push_back(hole);
      if (on_hole) on_hole(again);
      return {};
    };
  }
  std::vector<Hole> seen;
  std::function<void(const Wal::Reread&)> on_hole;
};

std::vector<Record> missing_in(const std::vector<Record>& all, const std::vector<Record>& found) {
  std::vector<Record> out;
  std::copy_if(all.begin(), all.end(), std::back_inserter(out), [&](const Record& record) {
    return std::find(found.begin(), found.end(), record) == found.end();
  });
  return out;
}

Wal::Options three_files() {
  Wal::Options options;
  options.segment_bytes = 700;
  return options;
}

TEST(Hole, OneFlippedByteCostsOneGroupAtMost) {
  const Wal::Options options = three_files();
  std::vector<Record> records;
  const Image image = some_log(records, options);
  ASSERT_GE(image.files.size(), 3u);
  size_t lossless = 0;
  size_t holes = 0;
  for (const auto& [path, file] : image.files) {
    const bool is_last = path == image.files.rbegin()->first;
    const size_t end =
        is_last ? file.size() - kBatchFixedBytes : file.size();  // but the last marker
    for (size_t at = 0; at < end; ++at) {
      Image damaged = image;
      damaged.files[path][at] ^= 0x20;
      Holed boot(damaged, options);
      ASSERT_TRUE(boot.open());
      ASSERT_TRUE(boot.status.ok()) << path << " " << at << ": " << boot.status.to_string();
      const std::vector<Record> missing = missing_in(records, boot.found);
      ASSERT_EQ(missing.empty(), boot.seen.empty()) << path << " " << at;
      if (missing.empty()) {
        ++lossless;
        continue;
      }
      ++holes;
      ASSERT_EQ(boot.seen.size(), 1u);
      const Hole& hole = boot.seen[0];
      EXPECT_EQ(hole.file, path);
      EXPECT_FALSE(hole.torn);
      EXPECT_FALSE(hole.any_group);
      ASSERT_EQ(hole.groups.size(), 1u) << path << " " << at;
      ASSERT_EQ(hole.groups[0].group, missing[0].group) << path << " " << at;
      ASSERT_EQ(hole.groups[0].last_index, missing.back().index) << path << " " << at;
      for (const Record& record : missing)
        ASSERT_EQ(record.group, missing[0].group) << path << " " << at;
    }
  }
  EXPECT_GT(lossless, 500u);
  EXPECT_GT(holes, 500u);
}

// Each sector that cannot be read costs as much as if it were overwritten. But in the newest file: who could say that it was not
// the end, where a torn one is cut off?
TEST(Hole, ABadSectorIsDamageAndNoEnd) {
  constexpr size_t kPiece = 4096;
  Wal::Options options;
  options.segment_bytes = 6 * kPiece;
  options.spare_files = 2;
  Boot boot(Image{}, options);
  ASSERT_TRUE(boot.open());
  for (uint64_t i = 1; i <= 40; ++i)
    ASSERT_TRUE(boot.append({entry(i % 3 + 1, i, 1, std::string(1000, static_cast<char>(i)))}));
  ASSERT_TRUE(boot.close());
  const Image image = boot.image();
  const std::string newest = image.files.rbegin()->first;
  ASSERT_NE(newest, first_file());
  size_t holes = 0;
  for (size_t at = 0; at < 6 * kPiece; at += kPiece) {
    Image zeros = image;
    zeros.files.at(first_file()).replace(at, kPiece, kPiece, '\0');
    Holed expected(zeros, options);
    ASSERT_TRUE(expected.open());
    Holed bad(image, options);
    bad.machine.disk().spoil(first_file(), at);
    ASSERT_TRUE(bad.open());
    EXPECT_EQ(bad.status.to_string(), expected.status.to_string()) << at;
    EXPECT_EQ(bad.found, expected.found) << at;
    EXPECT_EQ(bad.seen.size(), expected.seen.size()) << at;
    holes += bad.seen.size();
    // To write a part of such a sector fails: nothing is written to that file any more.
    for (uint64_t group = 1; group <= 3; ++group)
      bad.wal->cut(GroupId(group), LogIndex(40));
    EXPECT_TRUE(bad.machine.run([&] { EXPECT_TRUE(bad.wal->reclaim({}).ok()); }));
    const Image left = bad.image();
    EXPECT_FALSE(left.files.contains(first_file()));
    EXPECT_FALSE(left.files.contains("wal/free-0000000000000001.log"));
  }
  EXPECT_GE(holes, 5u);

  for (size_t at = 0; at < image.files.at(newest).size(); at += kPiece) {
    Holed bad(image, options);
    bad.machine.disk().spoil(newest, at);
    ASSERT_TRUE(bad.open());
    EXPECT_TRUE(bad.status.is(Code::kIo)) << at;
    EXPECT_EQ(bad.image(), image) << at;
  }
}

TEST(Hole, WhatIsBeforeItCanBeReadAgainAndTheLogGoesOn) {
  const Wal::Options options = three_files();
  std::vector<Record> records;
  const Image image = some_log(records, options);
  Image damaged = image;
  for (auto& [path, file] : damaged.files) {
    const size_t at = file.find("EEEEE");  // the second of two in group 1, at index 5
    if (at != std::string::npos) file[at] ^= 1;
  }
  Holed boot(damaged, options);
  std::vector<Record> before;
  boot.on_hole = [&](const Wal::Reread& again) {
    auto entries = again(GroupId(1), LogIndex(1), LogIndex(4));
    ASSERT_TRUE(entries.ok()) << entries.status().to_string();
    before = std::move(*entries);
    EXPECT_TRUE(again(GroupId(1), LogIndex(5), LogIndex(5)).is(Code::kNotFound));
  };
  ASSERT_TRUE(boot.open());
  ASSERT_EQ(boot.seen.size(), 1u);
  ASSERT_EQ(before.size(), 4u);
  EXPECT_EQ(before[3].index, LogIndex(4));
  // What follows is there; what precedes is forgotten, for it need not fit together.
  EXPECT_TRUE(boot.read(1, 1, 1).is(Code::kNotFound));
  EXPECT_TRUE(boot.read(1, 5, 6).ok());
  EXPECT_TRUE(boot.read(2, 2, 6).ok());
  ASSERT_TRUE(boot.append({entry(1, 2, 2, "again")}));
  EXPECT_EQ(boot.read(1, 2, 9)->size(), 1u);
  EXPECT_TRUE(boot.read(1, 5, 5).is(Code::kNotFound));
}

TEST(Hole, ATornEndConcernsAnyGroupAndIsReportedBeforeItIsCut) {
  Boot boot;
  ASSERT_TRUE(boot.open());
  ASSERT_TRUE(boot.append({entry(1, 1, 1, "a")}));
  ASSERT_TRUE(boot.append({entry(2, 1, 1, "b"), entry(5, 1, 1, std::string(600, 'c'))}));
  Image torn = boot.image();
  torn.files[first_file()].back() = 'x';
  for (const bool header_too : {false, true}) {
    Image image = torn;
    const Location place = *boot.wal->locate(GroupId(2), LogIndex(1));
    if (header_too) image.files[first_file()][place.offset + 20] ^= 1;
    Holed start(image, {});
    start.on_hole = [&](const Wal::Reread&) {
      EXPECT_EQ(start.image().files.at(first_file()).size(), image.files.at(first_file()).size())
          << "nothing is cut before whoever must remember it does";
    };
    ASSERT_TRUE(start.open());
    ASSERT_EQ(start.seen.size(), 1u);
    EXPECT_TRUE(start.seen[0].torn);
    EXPECT_TRUE(start.seen[0].any_group);
    EXPECT_EQ(start.found.size(), 1u);
  }
}

// The second header would have said that the first batch was durable, and whose records follow.
TEST(Hole, ATornEndOfTwoDamagedBatchesConcernsAnyGroup) {
  Boot boot;
  ASSERT_TRUE(boot.open());
  ASSERT_TRUE(boot.append({entry(1, 1, 1, std::string(600, 'a'))}));
  ASSERT_TRUE(boot.append({entry(2, 1, 1, "b")}));
  const Location second = *boot.wal->locate(GroupId(2), LogIndex(1));
  Image image = boot.image();
  image.files[first_file()][second.offset - 100] ^= 1;
  image.files[first_file()][second.offset + 20] ^= 1;
  Holed start(image, {});
  ASSERT_TRUE(start.open());
  ASSERT_EQ(start.seen.size(), 1u);
  EXPECT_TRUE(start.seen[0].torn);
  EXPECT_TRUE(start.seen[0].any_group);
  EXPECT_GE(start.wal->found(), second.lsn);
}

// A torn batch is what says that the damaged one before it was durable, and it is cut.
TEST(Hole, WhatIsMendedIsStillThereOnceTheTornEndIsCut) {
  Boot boot;
  ASSERT_TRUE(boot.open());
  ASSERT_TRUE(boot.append({entry(1, 1, 1, "a")}));
  const size_t second = boot.image().files.at(first_file()).size();
  ASSERT_TRUE(boot.append({entry(1, 2, 1, "b")}));
  ASSERT_TRUE(boot.append({entry(2, 1, 1, "c")}));
  Image image = boot.image();
  image.files[first_file()][second + 20] ^= 1;
  image.files[first_file()].back() = 'x';
  for (int start = 0; start < 2; ++start) {
    Holed next(image, {});
    ASSERT_TRUE(next.open());
    ASSERT_TRUE(next.status.ok()) << next.status.to_string();
    EXPECT_EQ(next.found.size(), 2u);
    ASSERT_EQ(next.seen.size(), start == 0 ? 1u : 0u);
    if (start == 0) {
      // A power cut before that is said anew would cut it too.
      EXPECT_TRUE(next.seen[0].torn);
      EXPECT_TRUE(next.seen[0].any_group);
    }
    image = next.image();
  }
}

// A file that has a successor ended with its last batch. If it is shorter, that batch has lost its end.
TEST(Hole, AFileThatLostItsEndHasLostRecords) {
  Wal::Options options;
  options.segment_bytes = 200;
  Boot boot(Image{}, options);
  ASSERT_TRUE(boot.open());
  ASSERT_TRUE(boot.append({entry(1, 1, 1, "a")}));
  ASSERT_TRUE(boot.append({entry(1, 2, 1, std::string(100, 'b'))}));
  const Image image = boot.image();
  ASSERT_EQ(log_files_in(image).size(), 2u);
  const size_t size = image.files.at(first_file()).size();
  for (size_t left = kFileHeaderBytes + 1; left < size; ++left) {
    Image cut = image;
    cut.files[first_file()].resize(left);
    Holed next(cut, options);
    ASSERT_TRUE(next.open());
    ASSERT_TRUE(next.status.ok()) << next.status.to_string();
    const bool padding_only = next.found.size() == 2;
    ASSERT_EQ(next.seen.size(), padding_only ? 0u : 1u) << left;
    ASSERT_TRUE(padding_only || next.seen[0].any_group) << left;
  }
}

TEST(Hole, AWholeBlockMayBeGone) {
  const Wal::Options options = three_files();
  std::vector<Record> records;
  const Image image = some_log(records, options);
  const std::string path = std::next(image.files.begin())->first;
  Image damaged = image;
  std::fill(damaged.files[path].begin(), damaged.files[path].begin() + 512, '\0');
  // Without the file's header nothing in it can be told from a client's bytes.
  Holed boot(damaged, options);
  ASSERT_TRUE(boot.open());
  ASSERT_TRUE(boot.status.ok()) << boot.status.to_string();
  ASSERT_EQ(boot.seen.size(), 1u);
  EXPECT_TRUE(boot.seen[0].any_group);
  EXPECT_EQ(boot.seen[0].file, path);
  // In the newest file: where the log ends is not known.
  damaged = image;
  std::fill(damaged.files.rbegin()->second.begin(), damaged.files.rbegin()->second.begin() + 64,
            '\0');
  Holed last(damaged, options);
  ASSERT_TRUE(last.open());
  EXPECT_TRUE(last.status.is(Code::kCorrupt)) << last.status.to_string();
  EXPECT_NE(last.status.message().find(damaged.files.rbegin()->first), std::string::npos);

  damaged = image;
  std::fill(damaged.files[path].begin() + 64, damaged.files[path].begin() + 400, '\0');
  Holed second(damaged, options);
  ASSERT_TRUE(second.open());
  ASSERT_TRUE(second.status.ok()) << second.status.to_string();
  ASSERT_EQ(second.seen.size(), 1u);
  EXPECT_TRUE(second.seen[0].any_group);
}

void salvage_one() {
  std::vector<Record> records;
  const auto count = *rc::gen::inRange<size_t>(1, 8);
  for (size_t i = 0; i < count; ++i) {
    records.push_back(entry(*rc::gen::inRange<uint64_t>(1, 4), i + 1, 1,
                            *rc::gen::container<std::string>(rc::gen::arbitrary<char>())));
  }
  std::vector<const Record*> pointers;
  for (const Record& record : records)
    pointers.push_back(&record);
  std::string bytes = encode(BatchPlan(pointers), 7, Lsn(5), {Lsn(4), Lsn(1), 1}).bytes.joined();
  const BatchHeader header = *decode_batch_header(bytes, 7);
  const auto from = *rc::gen::inRange<size_t>(0, bytes.size());
  const auto to = std::min(bytes.size(), from + *rc::gen::inRange<size_t>(1, 60));
  for (size_t at = from; at < to; ++at)
    bytes[at] = *rc::gen::arbitrary<char>();
  const bool header_sound = decode_batch_header(bytes, 7).ok();
  const Salvaged saved = salvage(bytes, 7, Lsn(5), header_sound ? &header : nullptr, header.next());
  std::vector<Record> found;
  for (const Salvaged::Found& item : saved.found)
    found.push_back(item.record);
  for (const Record& record : found)
    RC_ASSERT(std::find(records.begin(), records.end(), record) != records.end());
  const std::vector<Record> missing = missing_in(records, found);
  std::set<GroupId> lost;
  for (const Record& record : missing)
    lost.insert(record.group);
  if (header_sound) {
    std::set<GroupId> named;
    for (const BatchGroup& group : saved.lost)
      named.insert(group.group);
    RC_ASSERT(named == lost);
    RC_ASSERT(!saved.any_lost);
    for (size_t i = 0; i < saved.before_damage; ++i)
      RC_ASSERT(found[i] == records[i]);
  } else {
    RC_ASSERT(saved.any_lost == !lost.empty());
    RC_ASSERT(saved.before_damage == 0u);
  }
}

TEST(Salvage, WhatIsFoundWasThereAndWhatIsLostIsNamed) {
  drumlin::test::hold(salvage_one, 1000);
}

}  // namespace
}  // namespace drumlin::wal::test
