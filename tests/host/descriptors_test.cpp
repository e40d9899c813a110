// host: what keeps reactors from waiting for a file system's journal.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <string>

#include "host/files/closer.h"
#include "host/files/files.h"
#include "tests/host/fixture.h"

namespace drumlin::host::test {
namespace {

struct HostDescriptors : ::testing::Test {
  // Counts the descriptors of this process for files in `dir`.
  size_t open_files() const {
    const std::string prefix = std::filesystem::canonical(dir.path()).string() + "/file";
    size_t count = 0;
    for (const auto& link : std::filesystem::directory_iterator("/proc/self/fd")) {
      std::error_code closed;
      if (std::filesystem::read_symlink(link, closed).string().starts_with(prefix)) ++count;
    }
    return count;
  }
  static void drop_deleted_file(BlockingDisk& disk) {
    const auto file = disk.open("file", OpenMode::kCreateNew);
    ASSERT_TRUE(file.ok());
    ASSERT_TRUE(disk.remove("file").ok());
  }

  TempDir dir;
  Fd root{::open(dir.path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  BlockingPosixDisk files{root.get()};
};

TEST_F(HostDescriptors, ALastingLackOfDescriptorsIsAnErrorAndCreatesNoFile) {
  BlockingPosixDisk patient(root.get(), std::chrono::milliseconds(40));
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{0, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  const Code created = patient.open("file", OpenMode::kCreateNew).code();
  const Code synced = patient.sync_dir("").code();
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  EXPECT_EQ(created, Code::kExhausted);
  EXPECT_EQ(synced, Code::kExhausted);
  EXPECT_TRUE(patient.open("file", OpenMode::kCreateNew).ok());
}

TEST_F(HostDescriptors, ReadsDoNotUpdateTheAccessTime) {
  for (const OpenMode mode : {OpenMode::kCreateNew, OpenMode::kRead}) {
    const auto file = files.open_posix("file", mode);
    ASSERT_TRUE(file.ok());
    EXPECT_NE(::fcntl((*file)->descriptor(), F_GETFL) & O_NOATIME, 0);
  }
}

// A closer that has not started is like one that hangs in close().
TEST_F(HostDescriptors, ALimitedNumberOfDeletedFilesWaitForTheCloser) {
  Closer closer;
  const Closer::Scope scope(closer);
  ASSERT_TRUE(files.open("file-with-a-name", OpenMode::kCreateNew).ok());
  EXPECT_EQ(open_files(), 0u);
  for (size_t dropped = 1; dropped <= Closer::kMaxWaiting + 2; ++dropped) {
    drop_deleted_file(files);
    EXPECT_EQ(open_files(), std::min(dropped, Closer::kMaxWaiting));
  }
  ASSERT_TRUE(closer.start().ok());
  closer.stop();
  EXPECT_EQ(open_files(), 0u);
  drop_deleted_file(files);
  EXPECT_EQ(open_files(), 0u);
}

TEST_F(HostDescriptors, DeletedFilesAreClosedWhenARunEnds) {
  const auto host = make_host();
  const auto main = [&](Runtime&, Cancellation&) {
    for (int i = 0; i < 100; ++i)
      drop_deleted_file(files);
    return 0;
  };
  EXPECT_EQ(host->run(main), 0);
  EXPECT_EQ(open_files(), 0u);
}

}  // namespace
}  // namespace drumlin::host::test
