// kv/rocksdb: what only an engine on a disk can do wrong.
#include <gtest/gtest.h>

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <atomic>

#include <array>
#include <deque>
#include <filesystem>
#include <fstream>
#include <thread>

#include "engines.h"
#include "kv/rocksdb/rocksdb.h"

namespace drumlin::kv::test {
namespace {

namespace fs = std::filesystem;

// RocksDB's jobs wait here until the test runs them.
class ManualEnv final : public rocksdb::EnvWrapper {
 public:
  ManualEnv() : rocksdb::EnvWrapper(rocksdb::Env::Default()) {}

  void Schedule(void (*function)(void*), void* arg, Priority /*priority*/, void* tag,
                void (*unschedule)(void*)) override {
    jobs_.push_back({function, arg, tag, unschedule});
  }
  int UnSchedule(void* tag, Priority /*priority*/) override {
    int dropped = 0;
    for (auto it = jobs_.begin(); it != jobs_.end();) {
      if (it->tag != tag) {
        ++it;
        continue;
      }
      const Job job = *it;
      it = jobs_.erase(it);
      if (job.unschedule != nullptr) job.unschedule(job.arg);
      ++dropped;
    }
    return dropped;
  }
  void run_jobs() {
    while (!jobs_.empty()) {
      const Job job = jobs_.front();
      jobs_.pop_front();
      job.function(job.arg);
    }
  }

 private:
  struct Job {
    void (*function)(void*);
    void* arg;
    void* tag;
    void (*unschedule)(void*);
  };
  std::deque<Job> jobs_;
};

// Makes no tables while `failure` is not OK.
class FailingFiles final : public rocksdb::FileSystemWrapper {
 public:
  FailingFiles() : rocksdb::FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "FailingFiles"; }
  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& file,
                                    std::unique_ptr<rocksdb::FSWritableFile>* out,
                                    rocksdb::IODebugContext* context) override {
    if (!failure.ok() && name.ends_with(".sst")) return failure;
    return rocksdb::FileSystemWrapper::NewWritableFile(name, file, out, context);
  }
  rocksdb::IOStatus failure;
};

class ForbiddenNote final : public rocksdb::FileSystemWrapper {
 public:
  ForbiddenNote() : rocksdb::FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "ForbiddenNote"; }
  rocksdb::IOStatus NewSequentialFile(const std::string& name, const rocksdb::FileOptions& file,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* out,
                                      rocksdb::IODebugContext* context) override {
    if (name.ends_with("/drumlin-flushed")) return rocksdb::IOStatus::IOError(name, "forbidden");
    return rocksdb::FileSystemWrapper::NewSequentialFile(name, file, out, context);
  }
};

class RocksDb : public testing::Test {
 protected:
  std::unique_ptr<Kv> open() {
    auto out = open_rocksdb(options);
    EXPECT_TRUE(out.ok()) << out.status().to_string();
    return out.ok() ? std::move(*out) : nullptr;
  }
  Status refusal() {
    auto out = open_rocksdb(options);
    EXPECT_FALSE(out.ok());
    if (!out.ok()) {
      EXPECT_NE(out.status().message().find(options.path), std::string::npos);
    }
    return out.ok() ? Status() : out.status();
  }
  std::string file(const std::string& ending) {
    for (const auto& entry : fs::directory_iterator(options.path)) {
      const std::string path = entry.path().string();
      if (path.ends_with(ending) || path.find("/" + ending + "-0") != std::string::npos)
        return path;
    }
    ADD_FAILURE() << "no file " << ending;
    return {};
  }
  void store(int keys) {
    const auto kv = open();
    for (int i = 0; i < keys; ++i) {
      ASSERT_TRUE(kv->write(put("key" + std::to_string(1000 + i), std::string(1000, 'v')),
                            Access::kBlocking)
                      .ok());
    }
    ASSERT_TRUE(kv->flush().ok());
  }

  RocksDb() {
    options.path = dir.path() + "/kv";
    options.write_buffer_bytes = 1 << 20;  // no flush but ours
  }
  TempDir dir;
  ManualEnv env;
  RocksOptions options;
};

// Its own flushes, too: what they make durable may rest on something else.
TEST_F(RocksDb, NothingIsFlushedBeforeTheOwnerIsReady) {
  std::atomic<int> asked = 0;
  std::atomic<bool> ready = true;
  options.write_buffer_bytes = 64 * 1024;
  options.before_flush = [&] {
    ++asked;
    return ready ? Status() : Status(Code::kIo, "a sync failed");
  };
  store(200);
  EXPECT_GT(asked, 1);
  const auto tables = [&] {
    size_t out = 0;
    for (const auto& entry : fs::directory_iterator(options.path))
      out += entry.path().extension() == ".sst";
    return out;
  };
  const size_t before = tables();
  const auto kv = open();
  ready = false;
  ASSERT_TRUE(kv->write(put("a", "b"), Access::kBlocking).ok());
  EXPECT_FALSE(kv->flush().ok());
  EXPECT_EQ(tables(), before);
  ready = true;  // too late
  EXPECT_FALSE(kv->flush().ok());
  EXPECT_FALSE(kv->write(put("a", "b"), Access::kBlocking).ok());
}

TEST_F(RocksDb, ATightDiskGetsBackTheSpaceOfRemovedRowsIfACompactionFits) {
  std::atomic<uint64_t> free_bytes = 1u << 30;
  options.space = {1u << 20, [&] { return free_bytes.load(); }};
  store(5000);
  const auto kv = open();
  const auto table_bytes = [&] {
    uintmax_t out = 0;
    std::error_code deleted_meanwhile;
    for (const auto& entry : fs::directory_iterator(options.path)) {
      const uintmax_t size = entry.file_size(deleted_meanwhile);
      if (entry.path().extension() == ".sst" && !deleted_meanwhile) out += size;
    }
    return out;
  };
  Batch batch;
  for (int i = 0; i < 4900; ++i)
    batch.remove("key" + std::to_string(1000 + i));
  ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
  EXPECT_GT(kv->upkeep().room_needed().flush_bytes, 0u);
  free_bytes = 500'000;
  ASSERT_TRUE(kv->flush().ok());
  EXPECT_EQ(kv->upkeep().room_needed().flush_bytes, 0u);
  EXPECT_FALSE(kv->upkeep().untidy(/*tight=*/false));
  ASSERT_TRUE(kv->upkeep().untidy(/*tight=*/true));
  EXPECT_TRUE(kv->upkeep().tidy().is(Code::kNoSpace));
  EXPECT_GT(table_bytes(), 4'000'000u);

  free_bytes = 2u << 20;
  while (kv->upkeep().untidy(/*tight=*/true))
    ASSERT_TRUE(kv->upkeep().tidy().ok());
  EXPECT_LT(kv->upkeep().room_needed().compaction_bytes, 200'000u);
  EXPECT_EQ(contents(*kv->snapshot(Access::kBlocking)).size(), 100u);
}

// RocksDB opens only 16 tables at its start.
TEST_F(RocksDb, ARowInATableThatIsNotOpenIsNotTakenForAnEmptyOne) {
  options.write_buffer_bytes = 64 * 1024;
  options.space = {256 * 1024, [] { return UINT64_MAX; }};
  store(5000);
  const auto kv = open();
  for (int i = 1000; i < 6000; i += 10) {
    const std::string key = "key" + std::to_string(i);
    const auto present = kv->get(key);
    ASSERT_TRUE(present.is(Code::kWouldBlock) || *present == std::string(1000, 'v')) << key;
    const auto absent = kv->get(key + "-absent");
    ASSERT_TRUE(absent.is(Code::kWouldBlock) || !absent->has_value()) << key;
  }
  ASSERT_TRUE(kv->write(put("empty", ""), Access::kBlocking).ok());
  EXPECT_EQ(*kv->snapshot(Access::kBlocking)->get("empty"), "");
}

TEST_F(RocksDb, WhatIsOnTheDiskOnlyWouldBlock) {
  store(100);
  const auto kv = open();
  EXPECT_EQ(kv->get("key1000").code(), Code::kWouldBlock);
  const auto cursor = kv->cursor("", "");
  EXPECT_FALSE(cursor->valid());
  EXPECT_EQ(cursor->status().code(), Code::kWouldBlock);
  EXPECT_EQ(kv->snapshot(Access::kNonBlocking)->get("key1000").code(), Code::kWouldBlock);

  const auto view = kv->snapshot(Access::kBlocking);
  EXPECT_EQ(*view->get("key1000"), std::string(1000, 'v'));
  EXPECT_EQ(contents(*view).size(), 100u);

  // Now it is in the cache.
  EXPECT_EQ(*kv->get("key1000"), std::string(1000, 'v'));
  EXPECT_EQ(contents(*kv->snapshot(Access::kNonBlocking)).size(), 100u);
  // New writes never need the disk.
  ASSERT_TRUE(kv->write(put("new", "x"), Access::kNonBlocking).ok());
  EXPECT_EQ(*kv->get("new"), "x");
}

TEST_F(RocksDb, AFlushDoesNotTakeAwayWhatCouldBeReadAtOnce) {
  const auto kv = open();
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(kv->write(put(std::to_string(i), std::string(1000, 'v')), Access::kBlocking).ok());
  }
  ASSERT_TRUE(kv->flush().ok());
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(*kv->get(std::to_string(i)), std::string(1000, 'v'));
  }
}

TEST_F(RocksDb, CursorsThatMeetManyDeadRowsAskForAFlush) {
  const auto kv = open();
  const auto write_all = [&kv] {
    for (int key = 0; key < 100; ++key)
      ASSERT_TRUE(kv->write(put(std::to_string(key), "v"), Access::kBlocking).ok());
  };
  const auto list = [&kv](int times) {
    for (int i = 0; i < times; ++i) {
      const auto view = kv->snapshot(Access::kBlocking);
      size_t rows = 0;
      for (const auto cursor = view->cursor("", ""); cursor->valid(); cursor->next())
        ++rows;
      ASSERT_EQ(rows, 100u);
    }
  };
  write_all();
  list(2000);
  EXPECT_FALSE(kv->upkeep().untidy(/*tight=*/false)) << "no row is dead";
  for (int i = 0; i < 20; ++i)
    write_all();
  list(1);
  EXPECT_FALSE(kv->upkeep().untidy(false)) << "one listing costs less than a flush";
  list(200);
  EXPECT_TRUE(kv->upkeep().untidy(false));
  EXPECT_FALSE(kv->upkeep().untidy(true)) << "a flush takes space";
  ASSERT_TRUE(kv->upkeep().tidy().ok());
  list(200);
  EXPECT_FALSE(kv->upkeep().untidy(false));
}

TEST_F(RocksDb, AWriteThatWouldWaitForFlushesWritesNothing) {
  options.write_buffer_bytes = 64 * 1024;
  options.env = &env;
  const auto kv = open();
  Status status;
  int written = 0;
  for (; written < 10000 && status.ok(); ++written) {
    Batch batch = put("key" + std::to_string(written), std::string(4000, 'v'));
    batch.put("last", std::to_string(written));
    status = kv->write(batch, Access::kNonBlocking);
  }
  ASSERT_EQ(status.code(), Code::kWouldBlock) << status.to_string();
  const int refused = --written;
  EXPECT_EQ(*kv->get("last"), std::to_string(refused - 1));
  EXPECT_EQ(*kv->get("key" + std::to_string(refused)), std::nullopt);
  // Small writes are kept in memory while there is room, and can be read.
  status = {};
  for (written = 0; written < 10000 && status.ok(); ++written)
    status = kv->write(put("small" + std::to_string(written), "v"), Access::kNonBlocking);
  ASSERT_EQ(status.code(), Code::kWouldBlock) << status.to_string();
  EXPECT_EQ(contents(*kv, "small", "t").size() + 1, static_cast<size_t>(written));

  env.run_jobs();
  ASSERT_TRUE(kv->write(put("x", "y"), Access::kNonBlocking).ok());
  EXPECT_EQ(*get(*kv, "last"), std::to_string(refused - 1));
  EXPECT_EQ(*get(*kv, "x"), "y");
}

TEST_F(RocksDb, AFailedFlushIsToldAndStaysFailed) {
  const auto failures = [] {
    auto passing = rocksdb::IOStatus::IOError("the disk is on fire");
    auto full = rocksdb::IOStatus::NoSpace("the disk is full");
    passing.SetRetryable(true);  // as RocksDB says: these it would keep for itself
    full.SetRetryable(true);
    return std::vector{rocksdb::IOStatus::IOError("the disk is on fire"), passing, full};
  }();
  for (size_t i = 0; i < failures.size(); ++i) {
    const auto files = std::make_shared<FailingFiles>();
    const auto failing_env = rocksdb::NewCompositeEnv(files);
    options.path = dir.path() + "/" + std::to_string(i);
    options.env = failing_env.get();
    const auto kv = open();
    ASSERT_TRUE(kv->write(put("a", "1"), Access::kBlocking).ok());
    files->failure = failures[i];
    const Code code = failures[i].IsNoSpace() ? Code::kNoSpace : Code::kIo;
    const Status status = kv->flush();
    EXPECT_EQ(status.code(), code) << status.to_string();
    EXPECT_NE(status.message().find("the disk is"), std::string::npos) << status.to_string();
    // Not kNoSpace, after which callers try again: the store stays stopped when there is space.
    EXPECT_EQ(kv->write(put("b", "2"), Access::kNonBlocking).code(), Code::kIo);
    EXPECT_EQ(kv->write(put("b", "2"), Access::kBlocking).code(), Code::kIo);
    EXPECT_EQ(kv->write_logged(put("b", "2")).code(), Code::kIo);
    EXPECT_EQ(kv->flush().code(), Code::kIo);
    EXPECT_EQ(*kv->get("a"), "1");
    EXPECT_EQ(*kv->get("b"), std::nullopt);
  }
}

TEST_F(RocksDb, DamageIsFound) {
  store(100);
  {
    std::fstream table(file(".sst"), std::ios::in | std::ios::out | std::ios::binary);
    table.seekp(500);  // within the first value
    table.put('!');
  }
  const auto kv = open();
  const auto view = kv->snapshot(Access::kBlocking);
  EXPECT_TRUE(kv->upkeep().damage().ok()) << "nobody has met it";
  EXPECT_EQ(view->get("key1000").code(), Code::kCorrupt);
  EXPECT_EQ(kv->upkeep().damage().code(), Code::kCorrupt);
  EXPECT_NE(kv->upkeep().damage().message().find(".sst"), std::string::npos)
      << kv->upkeep().damage().message();
  EXPECT_EQ(view->cursor("", "")->status().code(), Code::kCorrupt);
  EXPECT_EQ(*view->get("key1099"), std::string(1000, 'v'));
}

TEST_F(RocksDb, AShortenedManifestIsDamageAndNoTableIsDeleted) {
  const auto first = open();
  const uintmax_t empty = fs::file_size(file("MANIFEST"));
  ASSERT_TRUE(first->write(put("a", "1"), Access::kBlocking).ok());
  ASSERT_TRUE(first->flush().ok());
  const std::string copy = dir.path() + "/copy";
  fs::copy(options.path, copy);
  options.path = copy;
  fs::resize_file(file("MANIFEST"), empty);
  EXPECT_EQ(refusal().code(), Code::kCorrupt);
  EXPECT_FALSE(file(".sst").empty());
}

// Whatever names the tables is as good as they are: without it there is no store, and what can be begun anew is
// told from what a person must look at.
TEST_F(RocksDb, AFlippedBitAnywhereIsDamageOrDoesNoHarm) {
  store(3);
  const auto before = contents(*open());
  size_t damaged = 0;
  for (const char* ending : {"CURRENT", "drumlin-kv", "MANIFEST", ".sst"}) {
    const std::string path = file(ending);
    const auto size = fs::file_size(path);
    for (uint64_t at = 0; at<size; at += size> 500 ? 97 : 1) {
      std::fstream bytes(path, std::ios::in | std::ios::out | std::ios::binary);
      bytes.seekg(static_cast<std::streamoff>(at));
      const int was = bytes.get();
      bytes.seekp(static_cast<std::streamoff>(at));
      bytes.put(static_cast<char>(was ^ 4));
      bytes.close();
      auto kv = open_rocksdb(options);
      Status found = kv.status();
      if (kv.ok()) {
        const auto cursor = (*kv)->snapshot(Access::kBlocking)->cursor("", "");
        std::map<std::string, std::string> got;
        for (; cursor->valid(); cursor->next())
          got.emplace(cursor->key(), cursor->value());
        found = cursor->status();
        EXPECT_TRUE(!found.ok() || got == before) << path << " " << at;
      }
      EXPECT_TRUE(found.ok() || found.is(Code::kCorrupt))
          << path << " " << at << ": " << found.to_string();
      damaged += found.ok() ? 0 : 1;
      kv = Status(Code::kCancelled);
      bytes.open(path, std::ios::in | std::ios::out | std::ios::binary);
      bytes.seekp(static_cast<std::streamoff>(at));
      bytes.put(static_cast<char>(was));
    }
  }
  EXPECT_GT(damaged, 50u);
}

// The power went when the record of the last flush was written and not yet synced.
TEST_F(RocksDb, AFlushThatIsTornNeverWas) {
  std::string manifest;
  uintmax_t size = 0;   // when only "a" was flushed
  std::string flushed;  // what was noted then
  {
    const auto kv = open();
    ASSERT_TRUE(kv->write(put("a", "1"), Access::kBlocking).ok());
    ASSERT_TRUE(kv->flush().ok());
    ASSERT_TRUE(
        rocksdb::ReadFileToString(rocksdb::Env::Default(), file("drumlin-flushed"), &flushed).ok());
    manifest = file("MANIFEST");
    size = fs::file_size(manifest);
    ASSERT_TRUE(kv->write(put("b", "2"), Access::kBlocking).ok());
    ASSERT_TRUE(kv->flush().ok());
  }
  std::fstream(manifest, std::ios::in | std::ios::out | std::ios::binary)
      .seekp(static_cast<std::streamoff>(size) + 9)
      .put('!');
  EXPECT_EQ(refusal().code(), Code::kCorrupt) << "it was promised";
  std::ofstream(file("drumlin-flushed"), std::ios::binary) << flushed;
  const auto kv = open();
  EXPECT_EQ(contents(*kv), (std::map<std::string, std::string>{{"a", "1"}}));
}

TEST_F(RocksDb, ANoteThatCannotBeOpenedFailsTheStartAndIsKept) {
  store(10);
  const std::string manifest = file("MANIFEST");
  fs::resize_file(manifest, fs::file_size(manifest) - 1);
  const auto forbidding = rocksdb::NewCompositeEnv(std::make_shared<ForbiddenNote>());
  options.env = forbidding.get();
  const Status refused = refusal();
  EXPECT_EQ(refused.code(), Code::kIo);
  EXPECT_TRUE(refused.message().contains("drumlin-flushed")) << refused.to_string();
  options.env = nullptr;
  EXPECT_EQ(refusal().code(), Code::kCorrupt) << "the note still tells that the MANIFEST is short";
}

// Compaction of the log and snapshots that arrive flush from jobs of their own.
TEST_F(RocksDb, SeveralThreadsMayFlushAtOnce) {
  const auto kv = open();
  std::array<Status, 4> ended;
  std::vector<std::thread> threads;
  for (size_t i = 0; i < ended.size(); ++i) {
    threads.emplace_back([&, i] {
      for (int n = 0; n < 20 && ended[i].ok(); ++n) {
        ended[i] = kv->write(put(std::to_string(i), std::to_string(n)), Access::kBlocking);
        if (ended[i].ok()) ended[i] = kv->flush();
      }
    });
  }
  for (std::thread& thread : threads)
    thread.join();
  for (const Status& status : ended)
    EXPECT_TRUE(status.ok()) << status.to_string();
}

TEST_F(RocksDb, AMissingTableIsFound) {
  store(100);
  fs::remove(file(".sst"));
  EXPECT_FALSE(refusal().ok());
}

TEST_F(RocksDb, ALostCurrentIsNotANewStore) {
  store(10);
  fs::remove(options.path + "/CURRENT");
  EXPECT_EQ(refusal().code(), Code::kCorrupt);
  EXPECT_FALSE(file(".sst").empty());
}

TEST_F(RocksDb, AForeignDirectoryIsLeftAlone) {
  fs::create_directory(options.path);
  std::ofstream(options.path + "/thesis.tex") << "precious";
  const Status status = refusal();
  EXPECT_EQ(status.code(), Code::kFailedPrecondition);
  EXPECT_NE(status.message().find("thesis.tex"), std::string::npos);
  EXPECT_EQ(std::distance(fs::directory_iterator(options.path), fs::directory_iterator()), 1);
}

TEST_F(RocksDb, AnotherFormatIsNotTouched) {
  store(10);
  std::ofstream(options.path + "/drumlin-kv") << "drumlin kv 2\n";
  EXPECT_EQ(refusal().code(), Code::kUnsupported);
}

TEST_F(RocksDb, ACreationThatBrokeOffIsTakenUp) {
  fs::create_directory(options.path);
  std::ofstream(options.path + "/drumlin-kv.new") << "drum";
  store(10);
  const auto kv = open();
  EXPECT_EQ(contents(*kv).size(), 10u);
}

TEST_F(RocksDb, PathsThatCannotBe) {
  options.path = dir.path() + "/no/such/parent";
  EXPECT_EQ(refusal().code(), Code::kIo);
  options.path = dir.path() + "/file";
  std::ofstream(options.path) << "x";
  EXPECT_EQ(refusal().code(), Code::kIo);
}

TEST_F(RocksDb, OneProcessAtATime) {
  const auto kv = open();
  EXPECT_EQ(refusal().code(), Code::kIo);
}

TEST_F(RocksDb, ItLeavesNoLog) {
  store(10);
  EXPECT_FALSE(fs::exists(options.path + "/LOG"));
}

// As in a node: the reactor and jobs write and read, while another job gives space back.
class Threads : public testing::TestWithParam<const char*> {};
INSTANTIATE_TEST_SUITE_P(Engines, Threads,
                         testing::Values("memory", "rocksdb", "segment", "compressed", "file"),
                         [](const auto& p) { return std::string(p.param); });
TEST_P(Threads, WriteReadAndTidy) {
  constexpr int kWriters = 3;
  constexpr int kKeys = 20;
  constexpr int kRounds = 400;
  Engine engine(GetParam());
  std::atomic<int> writing = kWriters;
  std::atomic<int> wrong = 0;
  const auto key_of = [](int writer, int key) {
    return std::to_string(writer) + "/" + std::to_string(key) + "/";
  };
  const auto write = [&](int writer) {
    for (int round = 0; round < kRounds; ++round) {
      const std::string key = key_of(writer, round % kKeys);
      const Batch batch = put(key, key + std::string(static_cast<size_t>(400 + round), 'v'));
      Status status = engine->write(batch, Access::kNonBlocking);
      if (status.is(Code::kWouldBlock)) status = engine->write(batch, Access::kBlocking);
      wrong += !status.ok();
    }
    --writing;
  };
  const auto read = [&] {
    for (int i = 0; writing > 0; ++i) {
      const std::string key = key_of(i % kWriters, i / kWriters % kKeys);
      const auto found = get(*engine, key);
      wrong += !found.ok() || (*found && !(*found)->starts_with(key));
    }
  };
  const auto tidy = [&] {
    while (writing > 0) {
      engine.compact();
      wrong += !engine->upkeep().tidy().ok() || !engine->flush().ok();
    }
  };
  std::vector<std::thread> threads;
  for (int writer = 0; writer < kWriters; ++writer)
    threads.emplace_back(write, writer);
  threads.emplace_back(read);
  threads.emplace_back(tidy);
  for (std::thread& thread : threads)
    thread.join();
  EXPECT_EQ(wrong, 0);
  for (int writer = 0; writer < kWriters; ++writer) {
    for (int key = 0; key < kKeys; ++key) {
      const auto found = get(*engine, key_of(writer, key));
      ASSERT_TRUE(found.ok() && *found);
      const auto last = static_cast<size_t>(kRounds - kKeys + key);
      EXPECT_EQ((*found)->size(), key_of(writer, key).size() + 400 + last);
    }
  }
}

// Long enough for the threads to meet, though the engine is fast.
TEST(MemoryEngine, LosesNoWriteOfSeveralThreads) {
  constexpr int kWriters = 3;
  constexpr int kRows = 20'000;
  Engine engine("memory");
  std::vector<std::thread> threads;
  for (int writer = 0; writer < kWriters; ++writer) {
    threads.emplace_back([&engine, writer] {
      for (int row = 0; row < kRows; ++row) {
        const auto view = engine->snapshot(Access::kBlocking);
        const Batch batch = put(std::to_string(row * kWriters + writer), "v");
        EXPECT_TRUE(engine->write(batch, Access::kBlocking).ok());
      }
    });
  }
  for (std::thread& thread : threads)
    thread.join();
  EXPECT_EQ(contents(*engine).size(), size_t{kWriters * kRows});
}

}  // namespace
}  // namespace drumlin::kv::test
