// bodies/log: a kv that keeps large values apart, over one in memory and a disk that is a map.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>

#include "base/rng.h"
#include "bodies/kv/kv_body_store.h"
#include "bodies/log/segment_values.h"
#include "bodies/separated/separated_kv.h"
#include "kv/memory/memory.h"
#include "tests/bodies/separated_fixture.h"

namespace drumlin::bodies {
namespace {

TEST_F(Separated, OnlyLargeValuesOfBodiesGoToASegment) {
  const std::string large = noise(600, 1);
  ASSERT_TRUE(put("body", large).ok());
  ASSERT_TRUE(put("b small", "x").ok());
  ASSERT_TRUE(put("other", large).ok());
  EXPECT_EQ(below->get("body").value()->size(), 20u);
  EXPECT_EQ(below->get("b small").value(), "x");
  EXPECT_EQ(below->get("other").value(), large);
  EXPECT_EQ(get("body"), large);
  EXPECT_EQ(kv->get("body").value(), large);
  // What looks like a place is none.
  const std::string trap = *below->get("body").value();
  ASSERT_TRUE(put("b trap", trap).ok());
  EXPECT_EQ(get("b trap"), trap);
}

TEST_F(Separated, WhoMayNotWaitIsToldSo) {
  EXPECT_TRUE(put("b1", noise(600, 1), Access::kNonBlocking).is(Code::kWouldBlock));  // no file yet
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  EXPECT_TRUE(put("b2", noise(600, 2), Access::kNonBlocking).ok());
  EXPECT_TRUE(put("b3", noise(300'000, 3), Access::kNonBlocking).is(Code::kWouldBlock));
  disk.cached = false;
  EXPECT_TRUE(kv->get("b1").is(Code::kWouldBlock));
  const auto cursor = kv->cursor("b1", "b2");
  ASSERT_TRUE(cursor->valid());
  EXPECT_EQ(cursor->value(), "");
  EXPECT_FALSE(cursor->valid());
  EXPECT_TRUE(cursor->status().is(Code::kWouldBlock));
  EXPECT_EQ(get("b1"), noise(600, 1));
}

TEST_F(Separated, AWriteThatMayNotWaitTouchesNoFile) {
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  const auto size_of_file = [this] { return disk.files.begin()->second->size(); };
  const size_t before = size_of_file();
  ASSERT_TRUE(put("b2", noise(600, 2), Access::kNonBlocking).ok());
  ASSERT_TRUE(put("b3", noise(600, 3), Access::kNonBlocking).ok());
  EXPECT_EQ(size_of_file(), before);
  EXPECT_EQ(kv->get("b3").value(), noise(600, 3));
  const uint64_t buffered = kv->upkeep().buffered_bytes();
  ASSERT_TRUE(kv->upkeep().write_back().ok());
  EXPECT_EQ(size_of_file(), before + buffered);
  EXPECT_EQ(kv->upkeep().buffered_bytes(), 0U);
  ASSERT_TRUE(put("b4", noise(600, 4), Access::kNonBlocking).ok());
  ASSERT_TRUE(segments->sync().ok());
  open();
  for (const uint64_t n : {1U, 2U, 3U, 4U})
    EXPECT_EQ(get("b" + std::to_string(n)), noise(600, n));
}

// Not taken for damage: whoever may wait reads it.
TEST_F(Separated, ABodyOfWhichOnlyTheFirstPieceIsCached) {
  kv.reset();
  kv = separate_values(std::make_unique<Borrowed>(*below, below_on_snapshot), segments,
                       {"segment", [](std::string_view /*key*/) { return true; }});
  const std::string body = noise(3 * KvBodyStore::kPieceBytes, 1);
  const BodyKey id{1, 1, 1, 0};
  KvBodyStore bodies;
  kv::Batch batch;
  ASSERT_TRUE(bodies.put(id, Blob(body), batch).ok());
  ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
  disk.on_read = [&] { disk.cached = false; };
  const auto now = bodies.read(id, 0, body.size(), *kv);
  EXPECT_TRUE(now.is(Code::kWouldBlock)) << now.status().to_string();
  const auto read = bodies.read(id, 0, body.size(), *kv->snapshot(Access::kBlocking));
  ASSERT_TRUE(read.ok()) << read.status().to_string();
  EXPECT_TRUE(read->view() == body);
}

// These pieces are read straight into the answer, and only the segment's checksum is computed.
TEST_F(Separated, DamageInLaterPiecesOfABodyIsFound) {
  kv.reset();
  kv = separate_values(std::make_unique<Borrowed>(*below, below_on_snapshot), segments,
                       {"segment", [](std::string_view /*key*/) { return true; }});
  constexpr size_t kPieceSize = KvBodyStore::kPieceBytes;
  const std::string body = noise(3 * kPieceSize + 600, 1);
  const BodyKey id{1, 1, 1, 0};
  KvBodyStore bodies;
  kv::Batch batch;
  ASSERT_TRUE(bodies.put(id, Blob(body), batch).ok());
  ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
  const auto read = [&] {
    return bodies.read(id, 5, body.size(), *kv->snapshot(Access::kBlocking));
  };
  for (const size_t piece : {size_t{1}, size_t{3}}) {
    const kv::Batch::Change& row = batch.changes()[piece];
    std::string& file = *disk.files.begin()->second;
    const size_t value = file.find(row.value->joined());
    for (const size_t at : {value, value + 11, value + 12, value + row.value->size() - 1}) {
      file[at] = static_cast<char>(file[at] ^ 4);
      EXPECT_TRUE(read().is(Code::kCorrupt)) << piece << ", " << at - value;
      EXPECT_EQ(kv->upkeep().take_damaged(), std::vector<std::string>{row.key});
      file[at] = static_cast<char>(file[at] ^ 4);
    }
  }
  EXPECT_TRUE(read().value().view() == body.substr(5));
  // Sound for the segment, but of another place in the body.
  ASSERT_TRUE(put(batch.changes()[2].key, batch.changes()[1].value->joined()).ok());
  EXPECT_TRUE(read().is(Code::kCorrupt));
}

TEST_F(Separated, AFlippedBitIsNeverServed) {
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  std::string& file = *disk.files.begin()->second;
  const size_t data = file.find(noise(600, 1));
  for (const size_t at : {data, data + 599}) {
    file[at] = static_cast<char>(file[at] ^ 4);
    const auto read = kv->snapshot(Access::kBlocking)->get("b1");
    EXPECT_TRUE(read.is(Code::kCorrupt)) << read.status().to_string();
    file[at] = static_cast<char>(file[at] ^ 4);
    EXPECT_EQ(get("b1"), noise(600, 1));
  }
  EXPECT_TRUE(kv->upkeep().damage().ok()) << "of the kv itself";
  EXPECT_EQ(kv->upkeep().take_damaged(), std::vector<std::string>{"b1"});
  EXPECT_TRUE(kv->upkeep().take_damaged().empty());
}

TEST_F(Separated, ADamagedValueIsRestoredByNoOther) {
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  std::string& file = *disk.files.begin()->second;
  const size_t data = file.find(noise(600, 1));
  file[data] = static_cast<char>(file[data] ^ 4);
  EXPECT_TRUE(kv->upkeep().restore("b1", noise(600, 2)).is(Code::kFailedPrecondition));
  EXPECT_TRUE(kv->upkeep().restore("b2", noise(600, 1)).is(Code::kFailedPrecondition));
  EXPECT_TRUE(kv->snapshot(Access::kBlocking)->get("b1").is(Code::kCorrupt));
  ASSERT_TRUE(kv->upkeep().restore("b1", noise(600, 1)).ok());
  EXPECT_EQ(get("b1"), noise(600, 1));
}

TEST_F(Separated, AFailedSyncIsTheLast) {
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  disk.sync = Status(Code::kIo, "lost");
  EXPECT_TRUE(segments->sync().is(Code::kIo));
  disk.sync = Status();
  EXPECT_TRUE(segments->sync().is(Code::kIo));
  EXPECT_TRUE(put("b2", noise(600, 1)).is(Code::kIo));
}

TEST_F(Separated, TidyGivesBackWhatIsGone) {
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(put("b" + std::to_string(i % 10), noise(1000, static_cast<uint64_t>(i))).ok());
  ASSERT_GT(disk.files.size(), 8u);
  const auto before = kv->snapshot(Access::kBlocking);
  tidy();
  EXPECT_LE(disk.files.size(), 3u);
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(get("b" + std::to_string(i)), noise(1000, static_cast<uint64_t>(90 + i)));
    // Whoever looked before still sees what was there.
    EXPECT_EQ(*before->get("b" + std::to_string(i)), noise(1000, static_cast<uint64_t>(90 + i)));
  }
}

// A power cut may leave no more of a segment than its header.
TEST_F(Separated, TidyRemovesASegmentWithoutValues) {
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  remove("b1");
  disk.files.begin()->second->resize(kFileHeaderBytes);
  kv.reset();
  open();
  segments->compact(50);
  tidy();
  EXPECT_TRUE(disk.files.empty());
}

TEST_F(Separated, WhatDidNotFitTakesNoSpace) {
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  const size_t before = disk.files.begin()->second->size();
  disk.write = Status(Code::kNoSpace, "full");
  EXPECT_TRUE(put("b2", noise(6000, 2)).is(Code::kNoSpace));
  EXPECT_EQ(disk.files.begin()->second->size(), before);
}

// Also if nothing is written any more: a full disk must get room by deletions.
TEST_F(Separated, TidyGivesBackWhatIsRemoved) {
  for (int i = 0; i < 200; ++i)
    ASSERT_TRUE(put("b" + std::to_string(i), noise(1000, 1)).ok());
  tidy();
  const size_t before = disk.files.size();
  ASSERT_GT(before, 15u);
  for (int i = 0; i < 180; ++i)
    remove("b" + std::to_string(i));
  tidy();
  EXPECT_LE(disk.files.size(), 4u);
  EXPECT_EQ(get("b199"), noise(1000, 1));
}

// As the reactor may, while a job tidies.
TEST_F(Separated, WhatIsEmptyGoesThoughNothingCanBeMoved) {
  for (int i = 0; i < 6; ++i)
    ASSERT_TRUE(put("b" + std::to_string(i), noise(6'000, static_cast<uint64_t>(i)))
                    .ok());  // two fill a segment
  for (const char* gone : {"b0", "b1", "b2"})
    remove(gone);
  segments->compact(1);
  disk.write = Status(Code::kNoSpace, "full");
  Status done;
  while (done.ok() && kv->upkeep().untidy(false))
    done = kv->upkeep().tidy();
  EXPECT_TRUE(done.is(Code::kNoSpace));
  EXPECT_FALSE(disk.files.contains("segments/00000001.seg"));
  EXPECT_TRUE(disk.files.contains("segments/00000002.seg"));
  disk.write = Status();
  tidy();
  EXPECT_EQ(get("b3"), noise(6'000, 3));
}

// Each round costs a flush, so a disk that has room is used.
TEST_F(Separated, WhatIsMovedAtATimeDependsOnTheDisk) {
  const std::string large(33 << 20, 'x');
  for (const uint64_t gib : {uint64_t{0}, uint64_t{2}}) {
    for (const std::string half : {"b1", "b2"}) {
      kv::Batch batch;
      batch.put(half, large);
      batch.put(half + "gone", large);
      ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
      remove(half + "gone");
    }
    disk.free_bytes = gib << 30;
    segments->compact(1);
    size_t most_files = 0;
    while (kv->upkeep().untidy(false)) {
      ASSERT_TRUE(kv->upkeep().tidy().ok());
      most_files = std::max(most_files, disk.files.size());
    }
    EXPECT_EQ(disk.files.size(), 2u);
    EXPECT_EQ(most_files, gib == 0 ? 3u : 4u);
  }
}

TEST_F(Separated, MoreSegmentsThanMayBeOpen) {
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(put("b" + std::to_string(i), noise(10'000, static_cast<uint64_t>(i))).ok());
    ASSERT_TRUE(kv->upkeep().flush_ahead().ok());
    EXPECT_LE(disk.open_now, 4u);
  }
  auto reader = kv->snapshot(Access::kBlocking);
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(reader->get("b" + std::to_string(i)).value(),
              noise(10'000, static_cast<uint64_t>(i)));
    EXPECT_LE(disk.open_now, 4u);
    remove("b" + std::to_string(i));
  }
  segments->compact(1);
  tidy();
  EXPECT_EQ(disk.files.size(), 0u);
  for (int i = 0; i < 20; ++i)
    EXPECT_EQ(reader->get("b" + std::to_string(i)).value(), noise(10'000, static_cast<uint64_t>(i)))
        << "who reads goes on";
  reader.reset();
  EXPECT_LE(disk.open_now, 4u);
}

// An unreadable sector takes one value, not the node.
TEST_F(Separated, WhatTheDiskDoesNotGiveIsDamaged) {
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  disk.read = Status(Code::kIo, "bad sector");
  EXPECT_TRUE(kv->snapshot(Access::kBlocking)->get("b1").is(Code::kCorrupt));
  EXPECT_EQ(kv->upkeep().take_damaged(), std::vector<std::string>{"b1"});
}

TEST_F(Separated, WhatIsRemovedOrWrittenWhileItMovesStaysSo) {
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(put("b kept " + std::to_string(i), noise(1000, 1)).ok());
    for (int n = 0; n < 4; ++n)
      ASSERT_TRUE(put("b1", noise(1000, 2)).ok());
  }
  int reads = 0;
  disk.on_read = [&] {
    if (++reads != 3) return;
    for (int i = 0; i < 5; ++i)
      remove("b kept " + std::to_string(i));
    ASSERT_TRUE(put("b kept 7", "new").ok());
  };
  tidy();
  disk.on_read = nullptr;
  EXPECT_GE(reads, 3);
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(get("b kept " + std::to_string(i)), std::nullopt) << i;
  EXPECT_EQ(get("b kept 7"), "new");
  EXPECT_EQ(get("b kept 9"), noise(1000, 1));
}

// Against a map, with restarts and tidying at any time.
TEST_F(Separated, IsAMap) {
  std::map<std::string, std::string> model;
  Rng rng(7);
  for (uint64_t i = 0; i < 20'000; ++i) {
    const char* const kind = rng.below(4) == 0 ? "o" : "b";
    const std::string key = kind + std::to_string(rng.below(60));
    const uint64_t what = rng.below(100);
    if (what < 60) {
      const std::string value = noise(rng.below(2000), i);
      ASSERT_TRUE(put(key, value).ok());
      model[key] = value;
    } else if (what < 75) {
      remove(key);
      model.erase(key);
    } else if (what < 90) {
      const auto it = model.find(key);
      ASSERT_EQ(get(key), it == model.end() ? std::nullopt : std::optional(it->second)) << i;
    } else if (what < 99) {
      ASSERT_TRUE(kv->upkeep().tidy().ok());
    } else {
      kv.reset();
      open();
    }
  }
  std::map<std::string, std::string> found;
  const auto view = kv->snapshot(Access::kBlocking);
  const auto cursor = view->cursor({}, {});
  for (; cursor->valid(); cursor->next())
    found.emplace(cursor->key(), cursor->value());
  EXPECT_TRUE(cursor->status().ok());
  EXPECT_EQ(found, model);
  tidy();
  uint64_t bytes = 0;
  for (const auto& [path, file] : disk.files)
    bytes += file->size();
  uint64_t live = 0;
  for (const auto& [key, value] : model)
    live += value.size();
  EXPECT_LT(bytes, 2 * live + 4 * 10'000);
}

// A value that cannot be read keeps its segment, and only that.
TEST_F(Separated, TidyPassesOverDamage) {
  for (int i = 0; i < 100; ++i) {
    const bool kept = i % 10 == 0;
    const std::string key = kept ? "b kept " + std::to_string(i) : "b other";
    ASSERT_TRUE(put(key, noise(1000, static_cast<uint64_t>(i))).ok());
  }
  std::string& file = *disk.files.begin()->second;
  const size_t data = file.find(noise(1000, 0));
  ASSERT_NE(data, std::string::npos);
  file[data] = static_cast<char>(file[data] ^ 4);
  const std::string damaged = disk.files.begin()->first;
  tidy();
  EXPECT_TRUE(disk.files.contains(damaged));
  EXPECT_LE(disk.files.size(), 4u);
  EXPECT_EQ(kv->upkeep().take_damaged(), std::vector<std::string>{"b kept 0"});
  for (int i = 10; i < 100; i += 10)
    EXPECT_EQ(get("b kept " + std::to_string(i)), noise(1000, static_cast<uint64_t>(i)));
  ASSERT_TRUE(kv->upkeep().restore("b kept 0", noise(1000, 0)).ok());
  segments->compact(50);
  tidy();
  EXPECT_FALSE(disk.files.contains(damaged));
  EXPECT_EQ(get("b kept 0"), noise(1000, 0));
}

// A few large values may be most of what there is.
TEST_F(Separated, WhoWaitsForSpaceGetsItSooner) {
  constexpr int kMany = 2000;
  for (int i = 0; i < kMany; ++i)
    ASSERT_TRUE(put("b" + std::to_string(i), noise(1000, static_cast<uint64_t>(i))).ok());
  tidy();
  for (int i = 0; i < 20; ++i)
    remove("b" + std::to_string(i));
  EXPECT_FALSE(kv->upkeep().untidy(false));
  EXPECT_TRUE(kv->upkeep().untidy(true));
}

TEST_F(Separated, ATightDiskEmptiesSegmentsWithLittleWasteIfTheirValuesFit) {
  spare_bytes = 1000;
  open();
  for (int i = 0; i < 12; ++i)
    ASSERT_TRUE(put("b" + std::to_string(i), noise(1000, static_cast<uint64_t>(i))).ok());
  remove("b0");
  remove("b1");
  tidy();
  const auto tidy_tight = [&] {
    Status done;
    while (done.ok() && kv->upkeep().untidy(true))
      done = kv->upkeep().tidy();
    return done;
  };
  disk.free_bytes = 8000;
  EXPECT_TRUE(tidy_tight().is(Code::kNoSpace));
  EXPECT_EQ(segments->report().moved_bytes, 0u);
  disk.free_bytes = 9900;
  EXPECT_TRUE(tidy_tight().ok());
  EXPECT_FALSE(disk.files.contains("segments/00000001.seg"));
  EXPECT_EQ(get("b2"), noise(1000, 2));
}

TEST_F(Separated, ATightDiskDoesNotWaitForTheEndOfTheNewestSegment) {
  ASSERT_TRUE(put("b", noise(5000, 1)).ok());
  remove("b");
  tidy();
  EXPECT_EQ(disk.files.size(), 1u);
  while (kv->upkeep().untidy(true))
    ASSERT_TRUE(kv->upkeep().tidy().ok());
  EXPECT_TRUE(disk.files.empty());
}

// As `admin compact --dry-run` does.
TEST_F(Separated, ToCountRemovesNothing) {
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(put("b" + std::to_string(i), noise(1000, static_cast<uint64_t>(i))).ok());
  tidy();
  for (int i = 0; i < 10; ++i)
    remove("b" + std::to_string(i));
  ASSERT_FALSE(kv->upkeep().untidy(false));
  const size_t files = disk.files.size();
  segments->compact(std::nullopt);
  tidy();
  EXPECT_EQ(disk.files.size(), files);
  EXPECT_LT(*segments->report().segments.at(0).live_bytes, 1000u) << "though all of it is gone";
  segments->compact(50);
  tidy();
  EXPECT_LT(disk.files.size(), files);
}

TEST_F(Separated, CompactTakesWhatTidyLeaves) {
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(put("b" + std::to_string(i), noise(1000, static_cast<uint64_t>(i))).ok());
  for (int i = 0; i < 100; i += 5)
    remove("b" + std::to_string(i));
  tidy();
  segments->compact(std::nullopt);  // counts only
  EXPECT_TRUE(kv->upkeep().untidy(false));
  tidy();
  const auto before = segments->report();
  EXPECT_FALSE(before.compacting);
  EXPECT_GE(before.segments.size(), 10u);
  uint64_t live = 0;
  for (const auto& segment : before.segments) {
    ASSERT_TRUE(segment.live_bytes);
    live += *segment.live_bytes;
  }
  segments->compact(10);
  EXPECT_TRUE(segments->report().compacting);
  tidy();
  const auto after = segments->report();
  EXPECT_FALSE(after.compacting);
  uint64_t bytes = 0;
  for (const auto& segment : after.segments)
    bytes += segment.bytes;
  EXPECT_LT(bytes, live + live / 9 + 10 * kFileHeaderBytes);
  for (int i = 0; i < 100; ++i) {
    const auto expected =
        i % 5 == 0 ? std::nullopt : std::optional(noise(1000, static_cast<uint64_t>(i)));
    EXPECT_EQ(get("b" + std::to_string(i)), expected);
  }
}

// The node counts, and somebody says meanwhile that it shall be stricter.
TEST_F(Separated, CompactWhileItCounts) {
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(put("b" + std::to_string(i), noise(1000, static_cast<uint64_t>(i))).ok());
  for (int i = 0; i < 100; i += 5)
    remove("b" + std::to_string(i));
  segments->compact(std::nullopt);
  below_on_snapshot = [this] {
    below_on_snapshot = nullptr;
    segments->compact(10);
  };
  tidy();
  EXPECT_FALSE(segments->report().compacting);
  EXPECT_GT(segments->report().moved_bytes, 0u);
}

TEST_F(Separated, CompressedIfItIsWorthIt) {
  const std::string text(3000, 'x');
  const std::string random = noise(3000, 1);
  for (const Codec one : {Codec::kLz4, Codec::kZstd, Codec::kNone}) {
    codec = one;
    kv.reset();
    segments.reset();
    metrics = std::make_unique<observe::Metrics>();
    open();
    const std::string name(name_of(one));
    ASSERT_TRUE(put("b text " + name, text).ok());
    ASSERT_TRUE(put("b random " + name, random).ok());
    const auto volume = segments->volume();
    EXPECT_EQ(volume.bytes, 6000u);
    EXPECT_EQ(volume.stored < 3200, one != Codec::kNone) << volume.stored;
  }
  // Whatever is set now, all can be read, moved and restored.
  segments->compact(1);
  for (int i = 0; i < 20; ++i)
    ASSERT_TRUE(put("b other", noise(1000, 3)).ok());
  tidy();
  for (const std::string name : {"lz4", "zstd", "none"}) {
    EXPECT_EQ(get("b text " + name), text);
    EXPECT_EQ(get("b random " + name), random);
    EXPECT_TRUE(kv->upkeep().restore("b text " + name, random).is(Code::kFailedPrecondition));
    EXPECT_TRUE(kv->upkeep().restore("b text " + name, text).ok());
    EXPECT_EQ(get("b text " + name), text);
  }
}

TEST_F(Separated, ProtectedSegmentsStayAlthoughTheirRowsAreLost) {
  for (uint64_t i = 0; i < 40; ++i)
    ASSERT_TRUE(put("b" + std::to_string(i), noise(600, i)).ok());
  const size_t files = disk.files.size();
  kv.reset();
  delete std::exchange(below, nullptr);
  open();
  segments->protect_old_files(true);
  tidy();
  EXPECT_EQ(disk.files.size(), files);
  segments->protect_old_files(false);
  tidy();
  EXPECT_TRUE(disk.files.empty());
}

TEST_F(Separated, AdoptsAFormerRowOnlyIfItLeadsToTheSameBytes) {
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  const std::string row = below->get("b1").value().value();
  kv.reset();
  delete std::exchange(below, nullptr);
  former_rows = [&](std::string_view /*key*/) { return std::vector<std::string>{"no row", row}; };
  open();
  segments->protect_old_files(true);
  const uint64_t stored = segments->volume().stored;
  ASSERT_TRUE(put("b1", noise(600, 1)).ok());
  EXPECT_EQ(segments->volume().stored, stored);
  EXPECT_EQ(get("b1"), noise(600, 1));
  ASSERT_TRUE(put("b2", noise(600, 2)).ok());
  EXPECT_EQ(segments->volume().stored, stored + 600);
  EXPECT_EQ(get("b2"), noise(600, 2));
}

TEST_F(Separated, ValuesStayInYoungSegmentsUntilTheseAgeOrAreCompacted) {
  young_segments = 3;
  open();
  const auto put_and_remove_most = [&](int first, int end) {
    for (int i = first; i < end; ++i)
      ASSERT_TRUE(put("b" + std::to_string(i), std::string(1000, 'v')).ok());
    for (int i = first; i < end; ++i) {
      if (i % 5 != 0) remove("b" + std::to_string(i));
    }
    tidy();
  };
  put_and_remove_most(0, 25);
  EXPECT_EQ(segments->report().moved_bytes, 0U);
  put_and_remove_most(25, 45);
  const uint64_t moved = segments->report().moved_bytes;
  EXPECT_GT(moved, 0U);
  segments->compact(50);
  tidy();
  EXPECT_GT(segments->report().moved_bytes, moved);
  for (int i = 0; i < 45; i += 5)
    EXPECT_EQ(get("b" + std::to_string(i)), std::string(1000, 'v'));
}

}  // namespace
}  // namespace drumlin::bodies
