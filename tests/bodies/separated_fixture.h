// A SeparatedKv that keeps large values in segments, on an in-memory kv and an in-memory disk.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>

#include "base/rng.h"
#include "bodies/kv/kv_body_store.h"
#include "bodies/log/segment_values.h"
#include "bodies/separated/separated_kv.h"
#include "kv/memory/memory.h"
#include "tests/bodies/memory_disk.h"

namespace drumlin::bodies {

using kv::Access;
// Keys that begin with "b" are those of bodies.
class Separated : public testing::Test {
 protected:
  Separated() { open(); }
  void open() {
    Segments::Options options;
    options.directory = "segments";
    options.segment_bytes = 10'000;
    options.salt = ++openings;
    options.most_open = 3;
    options.boot = boot;
    auto opened = Segments::open(disk, options);
    ASSERT_TRUE(opened.ok()) << opened.status().to_string();
    SegmentValues::Options how;
    how.codec = codec;
    how.young_segments = young_segments;
    how.spare_bytes = spare_bytes;
    segments = std::make_shared<SegmentValues>(std::move(*opened), *metrics, how);
    if (below == nullptr) below = kv::make_memory().release();
    SeparatedOptions apart;
    apart.engine = "segment";
    apart.keys = [](std::string_view key) { return key.starts_with("b"); };
    apart.former_rows = former_rows;
    kv = separate_values(std::make_unique<Borrowed>(*below, below_on_snapshot), segments, apart);
  }
  ~Separated() override { delete below; }

  // The underlying kv outlives the SeparatedKv, as files outlive a process.
  class Borrowed final : public kv::Kv, private kv::Upkeep {
   public:
    Borrowed(kv::Kv& kv, const std::function<void()>& on_snapshot)
        : kv_(kv), on_snapshot_(on_snapshot) {}
    Result<std::optional<std::string>> get(std::string_view key) const override {
      return kv_.get(key);
    }
    std::unique_ptr<kv::Cursor> cursor(std::string_view a, std::string_view b) const override {
      return kv_.cursor(a, b);
    }
    std::unique_ptr<kv::View> snapshot(Access access) const override {
      if (const auto now = on_snapshot_) now();
      return kv_.snapshot(access);
    }
    Status write(const kv::Batch& batch, Access access) override {
      return kv_.write(batch, access);
    }
    Status flush() override { return kv_.flush(); }
    bool durable() const override { return true; }
    std::string_view engine() const override { return kv_.engine(); }
    kv::Upkeep& upkeep() override { return *this; }

   private:
    kv::Kv& kv_;
    const std::function<void()>& on_snapshot_;
  };

  Status put(const std::string& key, std::string value, Access access = Access::kBlocking) {
    kv::Batch batch;
    batch.put(key, std::move(value));
    return kv->write(batch, access);
  }
  void remove(const std::string& key) {
    kv::Batch batch;
    batch.remove(key);
    ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
  }
  std::optional<std::string> get(const std::string& key) {
    auto out = kv->snapshot(Access::kBlocking)->get(key);
    EXPECT_TRUE(out.ok()) << out.status().to_string();
    return out.ok() ? *out : std::nullopt;
  }
  void tidy() {
    while (kv->upkeep().untidy(false)) {
      const Status done = kv->upkeep().tidy();
      ASSERT_TRUE(done.ok()) << done.to_string();
    }
  }

  std::unique_ptr<observe::Metrics> metrics = std::make_unique<observe::Metrics>();
  std::function<void()> below_on_snapshot;
  decltype(SeparatedOptions::former_rows) former_rows;
  uint64_t openings = 0;
  uint64_t boot = 0;
  uint32_t young_segments = 0;
  uint64_t spare_bytes = 0;
  MemoryDisk disk;
  kv::Kv* below = nullptr;
  std::shared_ptr<SegmentValues> segments;
  Codec codec = Codec::kNone;
  std::unique_ptr<kv::Kv> kv;
};

}  // namespace drumlin::bodies
