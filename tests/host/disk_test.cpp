// host: both faces of the disk on a real file system, and the lock of the data directory.
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "tests/host/fixture.h"

namespace drumlin::host::test {
namespace {

template <typename Files>
std::vector<std::string> names(Files& disk, std::string_view path) {
  std::vector<std::string> out;
  const auto entries = disk.list(path);
  EXPECT_TRUE(entries.ok()) << entries.status().to_string();
  if (!entries.ok()) return out;
  for (const DirEntry& entry : *entries) {
    out.push_back(entry.name + (entry.is_directory ? "/" : ":" + std::to_string(entry.size_bytes)));
  }
  return out;
}

using Names = std::vector<std::string>;

template <typename Calls>
std::string read(Calls& file, uint64_t offset, size_t n) {
  std::string out(n, '?');
  const auto got = file.read_at(offset, out);
  EXPECT_TRUE(got.ok()) << got.status().to_string();
  out.resize(got.ok() ? *got : 0);
  return out;
}

template <typename Files>
void check_file(Files& disk) {
  EXPECT_EQ(disk.open("log", OpenMode::kRead).code(), Code::kNotFound);
  EXPECT_EQ(disk.open("log", OpenMode::kReadWrite).code(), Code::kNotFound);
  auto opened = disk.open("log", OpenMode::kCreateNew);
  ASSERT_TRUE(opened.ok()) << opened.status().to_string();
  auto& file = **opened;
  EXPECT_EQ(disk.open("log", OpenMode::kCreateNew).code(), Code::kAlreadyExists);

  EXPECT_TRUE(file.write_at(0, "hello").ok());
  EXPECT_TRUE(file.write_at(8, "world").ok());
  EXPECT_EQ(read(file, 0, 100), std::string("hello\0\0\0world", 13)) << "a gap reads as zeros";
  EXPECT_EQ(read(file, 3, 4), std::string("lo\0\0", 4));
  EXPECT_EQ(read(file, 13, 10), "") << "at the end";
  EXPECT_EQ(read(file, 99, 10), "") << "beyond the end";
  EXPECT_TRUE(file.write_at(1, "EL").ok());
  EXPECT_EQ(read(file, 0, 5), "hELlo");
  EXPECT_EQ(file.size().value(), 13u);
  EXPECT_TRUE(file.sync().ok());

  EXPECT_TRUE(file.truncate(3).ok());
  EXPECT_EQ(read(file, 0, 100), "hEL");
  EXPECT_TRUE(file.preallocate(6).ok());
  EXPECT_EQ(read(file, 0, 100), std::string("hEL\0\0\0", 6));
  EXPECT_TRUE(file.preallocate(2).ok());
  EXPECT_TRUE(file.preallocate(0).ok());
  EXPECT_EQ(file.size().value(), 6u) << "never shrinks";

  const std::string large(3'000'001, 'x');
  EXPECT_TRUE(file.write_at(0, large).ok());
  EXPECT_TRUE(read(file, 0, large.size() + 1) == large);
  opened = disk.open("log", OpenMode::kRead);
  ASSERT_TRUE(opened.ok());
  EXPECT_EQ((*opened)->size().value(), large.size());
  EXPECT_EQ((*opened)->write_at(0, "x").code(), Code::kIo) << "opened for reading";
  EXPECT_TRUE(disk.open("log", OpenMode::kCreate).ok());
  EXPECT_EQ((*opened)->size().value(), large.size()) << "kCreate keeps what is there";
}

template <typename Files>
void check_directories(Files& disk) {
  EXPECT_TRUE(disk.create_dir("d").ok());
  EXPECT_TRUE(disk.create_dir("d").ok()) << "OK if it is there";
  EXPECT_EQ(disk.create_dir("missing/d").code(), Code::kNotFound);
  for (const char* name : {"d/b", "d/a", "d/c"}) {
    const auto file = disk.open(name, OpenMode::kCreate);
    ASSERT_TRUE(file.ok());
    EXPECT_TRUE((*file)->write_at(0, name).ok());
  }
  EXPECT_TRUE(disk.create_dir("d/aa").ok());
  EXPECT_EQ(names(disk, "d"), (Names{"a:3", "aa/", "b:3", "c:3"}));
  EXPECT_EQ(names(disk, ""), (Names{"d/", "log:3000001"})) << "the lock is not ours to see";
  EXPECT_EQ(disk.create_dir("d/a").code(), Code::kAlreadyExists) << "a file";
  EXPECT_EQ(disk.open("d/aa", OpenMode::kRead).code(), Code::kIo) << "a directory";

  EXPECT_TRUE(disk.rename("d/a", "d/b").ok()) << "replaces";
  EXPECT_EQ(disk.rename("d/a", "d/b").code(), Code::kNotFound);
  auto renamed = disk.open("d/b", OpenMode::kRead);
  ASSERT_TRUE(renamed.ok());
  EXPECT_EQ(read(**renamed, 0, 9), "d/a");
  EXPECT_EQ(disk.remove("d").code(), Code::kAlreadyExists) << "not empty";
  EXPECT_TRUE(disk.remove("d/aa").ok());
  EXPECT_TRUE(disk.remove("d/c").ok());
  EXPECT_EQ(disk.remove("d/c").code(), Code::kNotFound);
  EXPECT_EQ(names(disk, "d"), (Names{"b:3"}));
  EXPECT_EQ(read(**renamed, 0, 9), "d/a");
  EXPECT_TRUE(disk.sync_dir("d").ok());
  EXPECT_TRUE(disk.sync_dir("").ok());
  EXPECT_EQ(disk.sync_dir("missing").code(), Code::kNotFound);
  EXPECT_EQ(disk.list("missing").code(), Code::kNotFound);
  EXPECT_GT(disk.space().value().free_bytes, 0u);
}

template <typename Files>
void check_errors(Files& disk) {
  for (const char* path :
       {"/etc/passwd", "../x", "d/../../x", ".", "d/.", "d//x", "d/", "/", "LOCK"}) {
    EXPECT_EQ(disk.open(path, OpenMode::kCreate).code(), Code::kInvalidArgument) << path;
    EXPECT_EQ(disk.remove(path).code(), Code::kInvalidArgument) << path;
    EXPECT_EQ(disk.rename(path, "x").code(), Code::kInvalidArgument) << path;
    EXPECT_EQ(disk.rename("d/b", path).code(), Code::kInvalidArgument) << path;
  }
  const auto missing = disk.open("d/nothing", OpenMode::kRead);
  EXPECT_EQ(missing.status().to_string(), "not_found: open d/nothing: No such file or directory");

  auto full = disk.open("full", OpenMode::kReadWrite);  // a link to /dev/full
  ASSERT_TRUE(full.ok()) << full.status().to_string();
  EXPECT_EQ((*full)->write_at(0, "x").to_string(), "no_space: write full: No space left on device");
  EXPECT_EQ((*full)->sync().code(), Code::kIo) << "what a device says that cannot be synced";
}

class DiskTest : public ::testing::Test {
 public:
  void with_disk(const std::function<void(Runtime&)>& body) { on_host(body, dir / "data"); }

  template <typename Files>
  void check_all(Files& disk) {
    check_file(disk);
    check_directories(disk);
    ASSERT_EQ(::symlink("/dev/full", (dir / "data/full").c_str()), 0);
    check_errors(disk);
  }

  TempDir dir;
};

TEST_F(DiskTest, FiberFace) {
  with_disk([&](Runtime& runtime) { check_all(runtime.disk()); });
}

TEST_F(DiskTest, BlockingFace) {
  with_disk(
      [&](Runtime& runtime) { runtime.offload([&] { check_all(runtime.disk().blocking()); }); });
}

TEST_F(DiskTest, ALinkIsAnotherNameOfTheSameFile) {
  with_disk([&](Runtime& runtime) {
    runtime.offload([&] {
      BlockingDisk& disk = runtime.disk().blocking();
      const auto file = disk.open("a", OpenMode::kCreateNew);
      ASSERT_TRUE(file.ok());
      ASSERT_TRUE(disk.link("a", "b").ok());
      EXPECT_EQ(disk.link("a", "b").code(), Code::kAlreadyExists);
      EXPECT_EQ(disk.link("a", "../b").code(), Code::kInvalidArgument);
      EXPECT_TRUE((*file)->write_at(0, "later").ok());
      EXPECT_TRUE(disk.remove("a").ok());
      EXPECT_EQ(disk.link("a", "c").code(), Code::kNotFound);
      EXPECT_EQ(read(*disk.open("b", OpenMode::kRead).value(), 0, 9), "later");
    });
  });
}

TEST_F(DiskTest, WritesMorePiecesThanOneSystemCallTakes) {
  std::string all;
  for (int i = 0; i < 3000; ++i)
    all += std::to_string(i) + ",";
  std::vector<std::string_view> pieces;
  for (size_t at = 0; at < all.size(); at += pieces.back().size())
    pieces.push_back(std::string_view(all).substr(at, pieces.size() % 7));
  with_disk([&](Runtime& runtime) {
    runtime.offload([&] {
      const auto file = runtime.disk().blocking().open("f", OpenMode::kCreate).value();
      EXPECT_TRUE(file->write_pieces(3, pieces).ok());
      EXPECT_EQ(read(*file, 3, 2 * all.size()), all);
    });
  });
}

TEST_F(DiskTest, AWriteOfSeveralStepsIsWhole) {
  std::string all;
  for (int i = 0; all.size() < 3'700'000; ++i)
    all += std::to_string(i) + ",";
  std::vector<std::string_view> pieces;
  for (size_t at = 0; at < all.size(); at += pieces.back().size())
    pieces.push_back(std::string_view(all).substr(at, pieces.size() % 2 == 0 ? 29 : 600'001));
  with_disk([&](Runtime& runtime) {
    for (const File::Then then : {File::Then::kSync, File::Then::kSyncUncached}) {
      const auto file =
          runtime.disk().open(std::to_string(static_cast<int>(then)), OpenMode::kCreate).value();
      // The second write shares a page with the first.
      for (const size_t offset : {size_t{3}, 3 + all.size()})
        EXPECT_TRUE(file->write_made(
                            offset, [&] { return pieces; }, then)
                        .ok());
      EXPECT_TRUE(read(*file, 3, 3 * all.size()) == all + all);
    }
  });
}

// The range is cached before, so a stale page would show.
TEST_F(DiskTest, ADirectWriteOfAnySizeAndOffsetIsReadBack) {
  std::string all;
  for (int i = 0; all.size() < 600'000; ++i)
    all += std::to_string(i) + ",";
  with_disk([&](Runtime& runtime) {
    runtime.offload([&] {
      for (const size_t offset : {0u, 3u, 65536u}) {
        for (const size_t size : {100u, 262'144u, 500'001u}) {
          const std::string name = std::to_string(offset) + "-" + std::to_string(size);
          const auto file = runtime.disk().blocking().open(name, OpenMode::kCreateNew).value();
          std::string expected(300'000, 'o');
          EXPECT_TRUE(file->write_at(0, expected).ok());
          const std::string_view bytes = std::string_view(all).substr(1, size);
          EXPECT_TRUE(file->write_direct(offset, bytes).ok());
          EXPECT_TRUE(file->sync().ok());
          expected.replace(offset, size, bytes);
          EXPECT_TRUE(read(*file, 0, 1'000'000) == expected) << name;
        }
      }
    });
  });
}

// The writer of a discarded file must not touch its successor.
TEST_F(DiskTest, ADirectWriteGoesToTheOpenFileWhateverHasItsName) {
  with_disk([&](Runtime& runtime) {
    runtime.offload([&] {
      BlockingDisk& disk = runtime.disk().blocking();
      const auto discarded = disk.open("f", OpenMode::kCreateNew).value();
      EXPECT_TRUE(disk.remove("f").ok());
      const auto successor = disk.open("f", OpenMode::kCreateNew).value();
      EXPECT_TRUE(discarded->write_direct(0, std::string(1 << 20, 'x')).ok());
      EXPECT_EQ(discarded->size().value(), 1u << 20);
      EXPECT_EQ(successor->size().value(), 0u);
    });
  });
}

TEST_F(DiskTest, ASocketTakesARangeOfAFileAfterAHead) {
  with_disk([](Runtime& runtime) {
    std::unique_ptr<BlockingFile> file;
    runtime.offload([&] {
      file = runtime.disk().blocking().open("f", OpenMode::kCreateNew).value();
      EXPECT_TRUE(file->write_at(0, "0123456789").ok());
    });
    const auto listener = runtime.network().listen({"127.0.0.1", 0}).value();
    const auto client =
        runtime.network().connect(listener->local(), after(runtime.clock(), 10s)).value();
    const auto server = listener->accept().value();
    EXPECT_EQ(server->write_some_from_file("head", *file, 3, 4).value(), 8U);
    std::string got(8, '?');
    EXPECT_TRUE(client->read_exact(got).ok());
    EXPECT_EQ(got, "head3456");
    server->close();
    EXPECT_EQ(server->write_some_from_file("head", *file, 3, 4).value(), 0U);
  });
}

TEST_F(DiskTest, TheFacesSeeTheSameFiles) {
  with_disk([](Runtime& runtime) {
    auto file = runtime.disk().open("f", OpenMode::kCreate);
    ASSERT_TRUE(file.ok());
    EXPECT_TRUE((*file)->write_at(0, "one").ok());
    runtime.offload([&] {
      auto same = runtime.disk().blocking().open("f", OpenMode::kReadWrite);
      ASSERT_TRUE(same.ok());
      EXPECT_EQ(read(**same, 0, 9), "one");
      EXPECT_TRUE((*same)->write_at(0, "two").ok());
    });
    EXPECT_EQ(read(**file, 0, 9), "two");
  });
}

TEST_F(DiskTest, ManyFibersAtOnce) {
  with_disk([](Runtime& runtime) {
    Fibers fibers(runtime);
    size_t right = 0;
    for (int id = 0; id < 50; ++id) {
      fibers.spawn([&, id] {
        const std::string name = "f" + std::to_string(id);
        auto file = runtime.disk().open(name, OpenMode::kCreateNew);
        ASSERT_TRUE(file.ok());
        for (uint64_t i = 0; i < 20; ++i) {
          ASSERT_TRUE(
              (*file)->write_at(i * 1000, std::string(1000, static_cast<char>('a' + i))).ok());
        }
        ASSERT_TRUE((*file)->sync().ok());
        for (uint64_t i = 0; i < 20; ++i) {
          if (read(**file, i * 1000, 1000) == std::string(1000, static_cast<char>('a' + i)))
            ++right;
        }
      });
    }
    fibers.wait();
    EXPECT_EQ(right, 50u * 20u);
    EXPECT_EQ(names(runtime.disk(), "").size(), 50u);
  });
}

// -- The data directory.

TEST(DataDir, IsMadeForThisUserAlone) {
  TempDir dir;
  on_host([&](Runtime& runtime) { EXPECT_EQ(runtime.disk().root(), dir / "a/b/c"); },
          dir / "a/b/c/");
  struct stat info {};
  ASSERT_EQ(::stat((dir / "a/b/c").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777u, 0700u);
  on_host([](Runtime& runtime) { EXPECT_TRUE(names(runtime.disk(), "").empty()); }, dir / "a/b/c");
}

TEST(DataDir, HasOneOwner) {
  TempDir dir;
  Host::Options options;
  options.data_dir = dir.path();
  {
    const auto owner = Host::create(options);
    ASSERT_TRUE(owner.ok());
    const auto second = Host::create(options);
    EXPECT_EQ(second.status().to_string(), "failed_precondition: data directory " + dir.path() +
                                               " is in use by another process");
  }
  EXPECT_TRUE(Host::create(options).ok()) << "given back";
}

TEST(DataDir, SaysWhyNot) {
  TempDir dir;
  { const auto made = make_host(dir / "data"); }
  Host::Options options;
  options.data_dir = dir / "data/LOCK";  // a file
  auto made = Host::create(options);
  EXPECT_EQ(made.status().message(),
            "data directory: open " + options.data_dir + ": Not a directory");
  options.data_dir = dir / "data/LOCK/below";
  made = Host::create(options);
  EXPECT_NE(made.status().message().find(options.data_dir), std::string::npos)
      << made.status().message();
}

TEST(DataDir, NeedsItsPermissions) {
  if (::geteuid() == 0) GTEST_SKIP() << "root may do everything";
  TempDir dir;
  { const auto made = make_host(dir / "data"); }
  ASSERT_EQ(::chmod((dir / "data").c_str(), 0500), 0);
  Host::Options options;
  options.data_dir = dir / "data";
  auto made = Host::create(options);
  EXPECT_EQ(made.code(), Code::kPermissionDenied) << made.status().to_string();
  EXPECT_NE(made.status().message().find(options.data_dir), std::string::npos);
  options.data_dir = dir / "data/below";
  made = Host::create(options);
  EXPECT_EQ(made.code(), Code::kPermissionDenied) << made.status().to_string();
  ASSERT_EQ(::chmod((dir / "data").c_str(), 0700), 0);
}

}  // namespace
}  // namespace drumlin::host::test
