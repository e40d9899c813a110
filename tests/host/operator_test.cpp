// host/operator.h: the host functions that the daemon needs at startup.
#include "host/operator.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include <thread>

#include "host/certificates.h"
#include "host/files/mounts.h"
#include "host/host.h"
#include "tests/host/fixture.h"

namespace drumlin::host {
namespace {

TEST(Operator, APrivateFileIsWrittenWholeAndForItsOwner) {
  const test::TempDir directory;
  const std::string path = directory.path() + "/new/deep/keys";
  ASSERT_TRUE(write_private_file(path, "first", Existing::kKeep).ok());
  EXPECT_EQ(*read_file(path), "first");
  struct stat info {};
  ASSERT_EQ(::stat(path.c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0600u);
  EXPECT_EQ(write_private_file(path, "second", Existing::kKeep).code(), Code::kAlreadyExists);
  EXPECT_EQ(*read_file(path), "first");
  ASSERT_TRUE(write_private_file(path, "third", Existing::kReplace).ok());
  EXPECT_EQ(*read_file(path), "third");
  EXPECT_EQ(*list_directory(directory.path() + "/new/deep"), std::vector<std::string>{"keys"});
}

TEST(Operator, TheDefaultFileOfCertificatesStandsForThatOfAnotherDistribution) {
  const std::string debian = "/etc/ssl/certs/ca-certificates.crt";
  // Those of Fedora, openSUSE and Alpine.
  for (const std::string file :
       {"/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    const test::TempDir directory;
    const std::string root = directory.path();
    EXPECT_EQ(system_certificates(root), "");
    ASSERT_TRUE(write_private_file(root + file, "theirs", Existing::kKeep).ok());
    EXPECT_EQ(configured_file(debian, root), file);
    // Trusting all public issuers in place of the one that was named would grant access.
    EXPECT_EQ(configured_file("/etc/drumlin/ca.pem", root), "/etc/drumlin/ca.pem");
    ASSERT_TRUE(write_private_file(root + debian, "Debian's", Existing::kKeep).ok());
    EXPECT_EQ(configured_file(debian, root), debian);
  }
}

TEST(Operator, AMissingMountIsDetected) {
  const test::TempDir directory;
  const std::string root = absolute_path(directory.path());
  const std::string fstab = root + "/fstab";
  const std::string mounts = root + "/mounts";
  const auto write = [](const std::string& path, const std::string& text) {
    ASSERT_TRUE(write_private_file(path, text, Existing::kReplace).ok());
  };
  write(fstab, "# disks\nUUID=1 / ext4 defaults 0 1\n/dev/sdb1 " + root +
                   "/my\\040disk xfs nofail 0 2\n/dev/sdc1 none swap sw 0 0\n");
  write(mounts, "/dev/sda1 / ext4 rw 0 0\n");
  const auto missing = [&](const std::string& path) {
    return missing_mount(path, fstab.c_str(), mounts.c_str());
  };
  EXPECT_EQ(missing(root + "/my disk"), root + "/my disk");
  EXPECT_EQ(missing(root + "/my disk/node/data"), root + "/my disk");
  EXPECT_EQ(missing(root + "/my disk 2"), "");
  EXPECT_EQ(missing(root + "/other"), "");
  write(mounts, "/dev/sda1 / ext4 rw 0 0\n/dev/sdb1 " + root + "/my\\040disk xfs rw 0 0\n");
  EXPECT_EQ(missing(root + "/my disk/node/data"), "");
  EXPECT_EQ(missing_mount(root, "/no/such/file", mounts.c_str()), "");
}

TEST(Operator, AMissingDirectoryListsAsEmptyAndAFileFails) {
  const test::TempDir directory;
  const std::string file = directory.path() + "/file";
  EXPECT_TRUE(list_directory(directory.path() + "/none")->empty());
  ASSERT_TRUE(write_private_file(file, "", Existing::kKeep).ok());
  EXPECT_FALSE(list_directory(file).ok());
  EXPECT_TRUE(is_file(file));
  EXPECT_FALSE(is_directory(file));
  EXPECT_FALSE(write_private_file(file + "/below", "", Existing::kReplace).ok());
}

TEST(Operator, TheLogFileIsAppendedTo) {
  const test::TempDir directory;
  const std::string path = directory.path() + "/log";
  for (const char* line : {"one", "two"}) {
    const auto log = open_node_log(path);
    ASSERT_TRUE(log.ok());
    log->sink(observe::Level::kInfo, line);
  }
  EXPECT_EQ(*read_file(path), "one\ntwo\n");
}

TEST(Operator, TheMachineHasAName) {
  std::string name = *read_file("/proc/sys/kernel/hostname");
  name.pop_back();
  EXPECT_EQ(host_name(), name);
}

TEST(Operator, TheLongestNameOfAMachineFits) {
  const std::string longest(64, 'x');
  std::string found;
  // In a separate thread, so that only that thread gets its own host name.
  std::thread([&] {
    if (::unshare(CLONE_NEWUTS) != 0) return;
    if (::sethostname(longest.data(), longest.size()) == 0) found = host_name();
  }).join();
  if (found.empty()) GTEST_SKIP() << "only root may do that";
  EXPECT_EQ(found, longest);
}

}  // namespace
}  // namespace drumlin::host
