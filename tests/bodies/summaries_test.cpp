// bodies/log: the cost of freeing space, and summaries after crashes and other releases.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/format/file_header.h"
#include "base/hash/digest.h"
#include "bodies/keys/piece_key.h"
#include "bodies/log/segment_values.h"
#include "bodies/log/summary_rows.h"
#include "bodies/separated/separated_kv.h"
#include "kv/memory/memory.h"
#include "tests/bodies/memory_disk.h"

namespace drumlin::bodies {
namespace {

using kv::Access;

// What a kv keeps through a crash, and how many rows were read from it.
struct Store {
  Store() { crash(); }
  void crash() {
    now = kv::make_memory();
    for (const kv::Batch& batch : durable)
      EXPECT_TRUE(now->write(batch, Access::kBlocking).ok());
    unflushed.clear();
    flushed = durable.size();
  }
  void flush() {
    durable.resize(flushed);
    durable.insert(durable.end(), unflushed.begin(), unflushed.end());
    unflushed.clear();
    flushed = durable.size();
  }
  std::unique_ptr<kv::Kv> now;
  std::vector<kv::Batch> durable;  // the flushed ones, then the logged ones
  size_t flushed = 0;
  std::vector<kv::Batch> unflushed;
  size_t rows_read = 0;
};

class CountingCursor final : public kv::Cursor {
 public:
  CountingCursor(std::unique_ptr<kv::Cursor> cursor, size_t& count)
      : cursor_(std::move(cursor)), count_(++count) {}
  bool valid() const override { return cursor_->valid(); }
  void next() override {
    ++count_;
    cursor_->next();
  }
  void seek(std::string_view key) override {
    ++count_;
    cursor_->seek(key);
  }
  std::string_view key() const override { return cursor_->key(); }
  std::string_view value() const override { return cursor_->value(); }
  Status status() const override { return cursor_->status(); }

 private:
  std::unique_ptr<kv::Cursor> cursor_;
  size_t& count_;
};

class CountingView final : public kv::View {
 public:
  CountingView(std::unique_ptr<kv::View> view, size_t& count)
      : view_(std::move(view)), count_(count) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    ++count_;
    return view_->get(key);
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view from, std::string_view end) const override {
    return std::make_unique<CountingCursor>(view_->cursor(from, end), count_);
  }

 private:
  std::unique_ptr<kv::View> view_;
  size_t& count_;
};

class StoreKv final : public kv::Kv, private kv::Upkeep {
 public:
  explicit StoreKv(Store& store) : store_(store) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    return snapshot(Access::kNonBlocking)->get(key);
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view from, std::string_view end) const override {
    return std::make_unique<CountingCursor>(store_.now->cursor(from, end), store_.rows_read);
  }
  std::unique_ptr<kv::View> snapshot(Access access) const override {
    return std::make_unique<CountingView>(store_.now->snapshot(access), store_.rows_read);
  }
  Status write(const kv::Batch& batch, Access access) override {
    store_.unflushed.push_back(batch);
    return store_.now->write(batch, access);
  }
  Status write_logged(const kv::Batch& batch) override {
    store_.durable.push_back(batch);
    return write(batch, Access::kBlocking);
  }
  Status sync_log() override { return {}; }
  Status flush() override {
    store_.flush();
    return {};
  }
  bool durable() const override { return true; }
  std::string_view engine() const override { return "store"; }
  kv::Upkeep& upkeep() override { return *this; }

 private:
  Store& store_;
};

class Summarized : public testing::Test, private ProbeSink {
 protected:
  static constexpr uint64_t kInSegment = 64;  // bodies
  static constexpr size_t kBytes = 600;

  Summarized() {
    disk.free_bytes = 1 << 30;
    open();
  }
  std::unique_ptr<Segments> open_files() {
    Segments::Options options;
    options.directory = "segments";
    options.segment_bytes = kInSegment * record_bytes(key_of(0).size(), kBytes);
    options.salt = ++openings << 32;
    return Segments::open(disk, options).value();
  }
  void open() {
    kv.reset();
    values = std::make_shared<SegmentValues>(open_files(), metrics,
                                             SegmentValues::Options{.probes = this});
    SeparatedOptions apart{"segment", PieceKey::is_piece};
    apart.former_rows = [this](std::string_view /*key*/) { return former_rows; };
    kv = separate_values(std::make_unique<StoreKv>(store), values, apart);
    steps_of_walks = 0;
  }
  void crash() {
    kv.reset();
    store.crash();
    open();
  }
  void flush_and_restart() {
    ASSERT_TRUE(kv->flush().ok());
    crash();
  }

  // Four shards take turns.
  static std::string key_of(uint64_t n, uint32_t generation = 1) {
    return PieceKey{{static_cast<uint32_t>(n % 4), generation, n / 4, 0}, 0}.encode();
  }
  void put(uint64_t first, uint64_t end, uint32_t generation = 1) {
    for (uint64_t n = first; n < end; ++n) {
      kv::Batch batch;
      batch.put(key_of(n, generation), model[key_of(n, generation)] = noise(kBytes, n));
      ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
    }
  }
  // Keeps every eighth.
  void remove_most(uint64_t first, uint64_t end, kv::Kv& from) {
    kv::Batch batch;
    for (uint64_t n = first; n < end; ++n) {
      if (n % 8 == 0) continue;
      batch.remove(key_of(n));
      model.erase(key_of(n));
    }
    ASSERT_TRUE(from.write(batch, Access::kBlocking).ok());
  }
  // As a release that knows no summaries.
  void put_without_summary(uint64_t first, uint64_t end) {
    const std::unique_ptr<Segments> files = open_files();
    for (uint64_t n = first; n < end; ++n) {
      const std::string key = key_of(n);
      const Rope data(model[key] = noise(kBytes, n));
      const Segments::Value value{key, &data};
      std::vector<Place> places;
      ASSERT_TRUE(files->append({&value, 1}, Access::kBlocking, places).ok());
      kv::Batch batch;
      batch.put(key, encode(places[0]));
      ASSERT_TRUE(raw.write(batch, Access::kBlocking).ok());
    }
  }
  void tidy(bool tight = false) {
    while (kv->upkeep().untidy(tight))
      ASSERT_TRUE(kv->upkeep().tidy().ok());
  }
  bool has(uint32_t segment) {
    return disk.files.contains("segments/0000000" + std::to_string(segment) + ".seg");
  }
  void expect_all_bodies() {
    std::map<std::string, std::string> found;
    const auto view = kv->snapshot(Access::kBlocking);
    const auto cursor = view->cursor({}, {});
    for (; cursor->valid(); cursor->next())
      found.emplace(cursor->key(), cursor->value());
    EXPECT_TRUE(cursor->status().ok()) << cursor->status().to_string();
    EXPECT_TRUE(found == model) << found.size() << " of " << model.size();
  }
  void probe(std::string_view name) override { steps_of_walks += name == "segment.walked"; }

  observe::Metrics metrics;
  MemoryDisk disk;
  Store store;
  StoreKv raw{store};
  uint64_t openings = 0;
  size_t steps_of_walks = 0;  // since the start
  std::vector<std::string> former_rows;
  std::map<std::string, std::string> model;
  std::shared_ptr<SegmentValues> values;
  std::unique_ptr<kv::Kv> kv;
};

TEST_F(Summarized, FreeingReadsRowsInProportionToWhatItFrees) {
  constexpr uint64_t kFreed = 8 * kInSegment;
  uint64_t bodies = 0;
  for (const uint64_t segments : {uint64_t{30}, uint64_t{300}}) {
    const uint64_t first = std::exchange(bodies, segments * kInSegment);
    put(first, bodies);
    flush_and_restart();
    tidy();
    const size_t files = disk.files.size();
    store.rows_read = 0;
    remove_most(first, first + kFreed, *kv);
    tidy();
    EXPECT_LE(disk.files.size(), files - 7);
    EXPECT_LE(store.rows_read, 6 * kFreed) << "with " << segments << " segments";
    expect_all_bodies();
  }
}

TEST_F(Summarized, AStartOpensOneFileAndReadsAHeadAndAnEndForEachSegment) {
  constexpr uint64_t kSegments = 50;
  put(0, kSegments * kInSegment);
  disk.opened = store.rows_read = 0;
  flush_and_restart();
  tidy();
  EXPECT_EQ(disk.opened, 1u);
  EXPECT_LE(store.rows_read, 2 * (kSegments + 1));
  for (const auto& segment : values->report().segments)
    EXPECT_GT(segment.live_bytes.value_or(0), segment.bytes * 9 / 10);
}

TEST_F(Summarized, WasteFromBeforeARestartIsFreedWithoutAWalk) {
  put(0, 3 * kInSegment);
  remove_most(0, kInSegment, *kv);
  flush_and_restart();
  tidy();
  EXPECT_FALSE(has(1));
  EXPECT_TRUE(has(2));
  EXPECT_EQ(steps_of_walks, 0u);
  expect_all_bodies();
}

TEST_F(Summarized, SegmentsWhoseRowsACrashTookGoWithoutAWalk) {
  put(0, kInSegment);
  ASSERT_TRUE(kv->flush().ok());
  const auto flushed = model;
  put(kInSegment, 3 * kInSegment);
  model = flushed;
  crash();
  tidy();
  EXPECT_EQ(disk.files.size(), 1u);
  EXPECT_EQ(steps_of_walks, 0u);
  expect_all_bodies();
}

TEST_F(Summarized, LoggedRowsKeepTheirSegmentThroughACrash) {
  const std::string chunk = key_of(0, BodyKey::kChunks);
  kv::Batch batch;
  batch.put(chunk, model[chunk] = noise(kBytes, 1));
  ASSERT_TRUE(kv->write_logged(batch).ok());
  ASSERT_TRUE(kv->sync_log().ok());
  crash();
  tidy();
  EXPECT_EQ(steps_of_walks, 0u);
  expect_all_bodies();
}

TEST_F(Summarized, ACrashAfterAnyStepLosesNoBodyAndLeavesNoSummary) {
  put_without_summary(0, 2 * kInSegment);
  open();
  put(2 * kInSegment, 4 * kInSegment);
  remove_most(0, 4 * kInSegment, *kv);
  ASSERT_TRUE(kv->flush().ok());
  const auto rows = store.durable;
  const auto files = disk.files;  // these are not written again
  bool ended = false;
  for (int steps = 1; !ended; ++steps) {
    for (const bool flushed : {false, true}) {
      store.durable = rows;
      disk.files = files;
      crash();
      for (int n = 0; n < steps; ++n)
        ASSERT_TRUE(kv->upkeep().tidy().ok());
      ended = !kv->upkeep().untidy(false);
      if (flushed) store.flush();
      crash();
      tidy();
      expect_all_bodies();
      EXPECT_EQ(disk.files.size(), 1u) << steps;
      EXPECT_EQ(read_heads(raw).value().size(), 1u) << steps;
    }
  }
}

TEST_F(Summarized, OldSegmentsGetSummariesByOneWalk) {
  put_without_summary(0, 4 * kInSegment);
  remove_most(0, kInSegment, raw);
  open();
  EXPECT_EQ(values->report().segments.at(0).live_bytes, std::nullopt);
  tidy();
  EXPECT_EQ(steps_of_walks, 1u);
  EXPECT_FALSE(has(1));
  flush_and_restart();
  remove_most(kInSegment, 2 * kInSegment, *kv);
  tidy();
  EXPECT_EQ(steps_of_walks, 0u);
  EXPECT_FALSE(has(2));
  expect_all_bodies();
}

TEST_F(Summarized, AWalkOfSeveralStepsMissesNoRow) {
  for (uint64_t n = 0; n < 1100; ++n)
    put_without_summary(64 * n, 64 * n + 1);
  open();
  tidy();
  EXPECT_EQ(steps_of_walks, 2u);
  expect_all_bodies();
}

TEST_F(Summarized, AnOlderReleaseMayGiveTheNumberOfASegmentToAnotherFile) {
  put(0, kInSegment);
  kv::Batch all;
  for (const auto& [key, value] : std::exchange(model, {}))
    all.remove(key);
  ASSERT_TRUE(kv->write(all, Access::kBlocking).ok());
  disk.files.clear();
  put_without_summary(1000, 1000 + kInSegment);
  ASSERT_TRUE(has(1));
  open();
  tidy();
  EXPECT_EQ(steps_of_walks, 1u);
  expect_all_bodies();
}

TEST_F(Summarized, WhatAnOlderReleaseRemovedIsFoundWhenTheDiskIsShortOfSpace) {
  put(0, 3 * kInSegment);
  remove_most(kInSegment, 2 * kInSegment, raw);
  open();
  tidy();
  ASSERT_TRUE(has(2));
  tidy(/*tight=*/true);
  EXPECT_FALSE(has(2));
  expect_all_bodies();
}

TEST_F(Summarized, WhatAnOlderReleaseRemovedIsFoundAsMoreIsWritten) {
  put(0, 2 * kInSegment);
  remove_most(kInSegment, 2 * kInSegment, raw);
  open();
  for (uint64_t n = 2; n < 8; ++n) {
    put(n * kInSegment, (n + 1) * kInSegment);
    tidy();
  }
  EXPECT_FALSE(has(2));
  expect_all_bodies();
}

// An operator has counted the segments of a node that is being rebuilt.
TEST_F(Summarized, AdoptedRowsKeepTheirSegmentWhicheverReleaseAdoptsThem) {
  put(0, 2 * kInSegment);
  const std::string first = raw.get(key_of(0)).value().value();
  const std::string second = raw.get(key_of(kInSegment)).value().value();
  model.clear();
  store.durable.clear();
  crash();
  values->protect_old_files(true);
  values->compact(std::nullopt);
  tidy();
  EXPECT_EQ(values->report().segments.at(0).live_bytes, 0u);
  former_rows = {first};
  put(0, 1, /*generation=*/2);
  EXPECT_EQ(raw.get(key_of(0, 2)).value(), first);
  values->compact(std::nullopt);
  tidy();
  EXPECT_GT(values->report().segments.at(0).live_bytes, 0u);

  kv::Batch adopted;
  adopted.put(key_of(kInSegment, 2), second);
  model[key_of(kInSegment, 2)] = noise(kBytes, kInSegment);
  ASSERT_TRUE(raw.write(adopted, Access::kBlocking).ok());
  flush_and_restart();
  tidy();
  EXPECT_FALSE(has(1) || has(2));
  expect_all_bodies();
}

TEST_F(Summarized, OnlyProtectedSegmentsGiveRowsToAdopt) {
  put(0, 1);
  former_rows = {raw.get(key_of(0)).value().value()};
  open();
  put(0, 1, /*generation=*/2);
  EXPECT_NE(raw.get(key_of(0, 2)).value(), former_rows[0]);
}

TEST_F(Summarized, ASegmentOfALaterFormatIsRefused) {
  put(0, 1);
  std::string rest("\x02\0\0\0", 4);
  rest.resize(24);
  disk.files.begin()->second->replace(0, kFileHeaderBytes, write_header_twice("DrSG", rest));
  EXPECT_TRUE(Segments::open(disk, {.directory = "segments"}).is(Code::kUnsupported));
}

TEST(SummaryRows, Golden) {
  const RangeRow body(7, PieceKey{{1, 2, 0x1f5, 3}, 4}.encode());
  EXPECT_EQ(hex(body.key), "ffffffffffffffff72000000070001000000023000000000000001f0");
  EXPECT_EQ(hex(body.value), "0001000000023000000000000002");
  const RangeRow chunk(7, PieceKey{{1, BodyKey::kChunks, 9, 0x13}, 4}.encode());
  EXPECT_EQ(hex(chunk.key), "ffffffffffffffff720000000700010000000030000000000000000900000010");
  EXPECT_EQ(hex(chunk.value), "00010000000030000000000000000900000020");
  kv::Batch batch;
  put_head(7, {1, 2}, batch);
  EXPECT_EQ(hex(batch.changes()[0].key), "ffffffffffffffff6800000007");
  EXPECT_EQ(hex(batch.changes()[0].value->joined()), "0101000000000000000200000000000000");
}

}  // namespace
}  // namespace drumlin::bodies
