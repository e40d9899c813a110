// host: the limits that file systems and control groups report.
#include <gtest/gtest.h>

#include <fstream>

#include "host/cgroups.h"
#include "host/files/files.h"
#include "tests/host/fixture.h"

namespace drumlin::host::test {
namespace {

// Of 1000 blocks, half of which are free.
uint64_t free_blocks(fsfilcnt_t files, fsfilcnt_t free_files) {
  struct statvfs info {};
  info.f_frsize = 4096;
  info.f_blocks = 1000;
  info.f_bavail = 500;
  info.f_files = files;
  info.f_ffree = info.f_favail = free_files;
  return space_of(info).free_bytes / 4096;
}

TEST(HostSpace, FreeFilesCountOnlyWhereTheyAreLimited) {
  constexpr auto kMinusOne = static_cast<fsfilcnt_t>(-1);
  EXPECT_EQ(free_blocks(80, 10), 125u);
  EXPECT_EQ(free_blocks(80, 0), 0u);
  EXPECT_EQ(free_blocks(0, 0), 500u);
  EXPECT_EQ(free_blocks(80, kMinusOne), 500u);
  EXPECT_EQ(free_blocks(kMinusOne, kMinusOne), 500u);
}

TEST(HostSpace, AFileSystemThatReportsNoSizeIsNotFull) {
  struct statvfs info {};
  info.f_bsize = 4096;
  EXPECT_GT(space_of(info).free_bytes, uint64_t{1} << 50);
  info.f_blocks = info.f_bavail = uint64_t{1} << 52;  // times the size of a block: 2^64
  EXPECT_GT(space_of(info).free_bytes, uint64_t{1} << 50);
}

struct HostCgroups : ::testing::Test {
  void write(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root / name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << "\n";
  }
  TempDir root;
};

TEST_F(HostCgroups, TheLowestLimitAboveTheProcessCounts) {
  EXPECT_EQ(memory_limit(root.path()), std::nullopt);
  write("proc/self/cgroup", "0::/pods/one");
  write("sys/fs/cgroup/pods/one/memory.max", "max");
  write("sys/fs/cgroup/pods/one/cpu.max", "max 100000");
  write("sys/fs/cgroup/pods/two/memory.max", "1");
  EXPECT_EQ(memory_limit(root.path()), std::nullopt);
  EXPECT_EQ(cpu_limit(root.path()), std::nullopt);
  write("sys/fs/cgroup/pods/memory.max", "500");
  write("sys/fs/cgroup/memory.max", "700");
  write("sys/fs/cgroup/pods/cpu.max", "250000 100000");
  EXPECT_EQ(memory_limit(root.path()), 500u);
  EXPECT_EQ(cpu_limit(root.path()), 2u);
}

TEST_F(HostCgroups, MemoryHighIsALimit) {
  write("proc/self/cgroup", "0::/service");
  write("sys/fs/cgroup/service/memory.max", "900");
  write("sys/fs/cgroup/service/memory.high", "max");
  EXPECT_EQ(memory_limit(root.path()), 900u);
  write("sys/fs/cgroup/service/memory.high", "600");
  EXPECT_EQ(memory_limit(root.path()), 600u);
  write("sys/fs/cgroup/service/memory.max", "500");
  EXPECT_EQ(memory_limit(root.path()), 500u);
}

TEST_F(HostCgroups, TheCpuQuotaOfVersion1IsALimit) {
  const auto quota = [this](const std::string& group, const std::string& microseconds) {
    write("sys/fs/cgroup/" + group + "/cpu.cfs_quota_us", microseconds);
    write("sys/fs/cgroup/" + group + "/cpu.cfs_period_us", "100000");
  };
  write("proc/self/cgroup", "5:cpuset:/other\n3:cpu,cpuacct:/pods/a:b\n0::/");
  quota("cpu,cpuacct/pods/a:b", "-1");
  quota("cpu,cpuacct/other", "100000");
  EXPECT_EQ(cpu_limit(root.path()), std::nullopt);
  quota("cpu,cpuacct/pods/a:b", "450000");
  EXPECT_EQ(cpu_limit(root.path()), 4u);
  quota("cpu,cpuacct/pods", "300000");
  EXPECT_EQ(cpu_limit(root.path()), 3u);
  quota("cpu", "200000");  // a container sees its own group there
  EXPECT_EQ(cpu_limit(root.path()), 2u);
}

TEST_F(HostCgroups, UsableMemoryIsThatOfTheMachineOrLess) {
  EXPECT_EQ(usable_memory(root.path()), std::nullopt);
  write("proc/meminfo", "MemTotal:        4 kB\nMemFree:         1 kB");
  EXPECT_EQ(usable_memory(root.path()), 4096u);
  write("proc/self/cgroup", "0::/");
  write("sys/fs/cgroup/memory.max", "5000");
  EXPECT_EQ(usable_memory(root.path()), 4096u);
  write("sys/fs/cgroup/memory.max", "700");
  EXPECT_EQ(usable_memory(root.path()), 700u);
}

TEST_F(HostCgroups, AContainerOfVersion1SeesItsGroupAtTheTop) {
  write("proc/self/cgroup", "5:cpuset:/\n4:memory:/docker/abc\n0::/");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  EXPECT_EQ(memory_limit(root.path()), std::nullopt);
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "900");
  EXPECT_EQ(memory_limit(root.path()), 900u);
}

}  // namespace
}  // namespace drumlin::host::test
