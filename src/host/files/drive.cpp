#include "host/files/drive.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <utility>

#include "host/error.h"

namespace drumlin::host {
namespace {

constexpr size_t kDriveThreads =
    8;  // a direct write holds its thread until the device has answered

}  // namespace
PosixDrive::PosixDrive(Reactor& reactor, std::string path, bool locks)
    : path_(std::move(path)), locks_(locks), pool_(reactor, "drumlin-drive", kDriveThreads) {}

// The lock is on the directory itself, so that nothing is written to an empty mount point.
Result<uint64_t> PosixDrive::mount() {
  DRUMLIN_CHECK(!disk_.has_value());
  Fd root(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  struct stat info {};
  if (!root.valid() || ::fstat(root.get(), &info) != 0) return file_error("open", path_, errno);
  if (locks_ && retry_interrupted([&] { return ::flock(root.get(), LOCK_EX | LOCK_NB); }) != 0) {
    if (errno != EWOULDBLOCK) return file_error("lock", path_, errno);
    return Status(Code::kFailedPrecondition,
                  path_ + " is in use as another drive, or by another node");
  }
  root_ = std::move(root);
  disk_.emplace(root_.get());
  return static_cast<uint64_t>(info.st_dev);
}

BlockingDisk& PosixDrive::disk() {
  DRUMLIN_CHECK(disk_.has_value());
  return *disk_;
}

}  // namespace drumlin::host
