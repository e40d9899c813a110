#include "host/files/data_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <utility>

#include "host/error.h"
#include "host/operator.h"

namespace drumlin::host {
namespace {

constexpr size_t kMaxNoteBytes = 16384;

struct flock whole_file_lock() {
  struct flock out {};
  out.l_type = F_WRLCK;
  out.l_whence = SEEK_SET;
  return out;
}

Result<DataDir> open_checked(std::string path) {
  while (path.size() > 1 && path.back() == '/')
    path.pop_back();
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) {
    if (errno != ENOENT) return file_error("open", path, errno);
    DRUMLIN_TRY(make_directories(path));
  } else if (!S_ISDIR(info.st_mode)) {
    return file_error("open", path, ENOTDIR);
  }
  DataDir out;
  out.root = Fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!out.root.valid()) return file_error("open", path, errno);
  if (::faccessat(out.root.get(), ".", R_OK | W_OK | X_OK, AT_EACCESS) != 0) {
    return file_error("write to", path, errno);
  }
  const std::string lock(kLockName);
  out.lock =
      Fd(::openat(out.root.get(), lock.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!out.lock.valid()) return file_error("open", path + "/" + lock, errno);
  if (retry_interrupted([&] { return ::flock(out.lock.get(), LOCK_EX | LOCK_NB); }) != 0) {
    if (errno != EWOULDBLOCK) return file_error("lock", path + "/" + lock, errno);
    return Status(Code::kFailedPrecondition,
                  "data directory " + path + " is in use by another process");
  }
  out.path = absolute_path(path);
  return out;
}

}  // namespace

Status sync_parent(const std::string& path) {
  const size_t slash = path.rfind('/');
  const std::string parent = slash == std::string::npos ? "."
                             : slash == 0               ? "/"
                                                        : path.substr(0, slash);
  const Fd fd(::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (fd.valid() && ::fsync(fd.get()) == 0) return {};
  return file_error("sync directory", parent, errno);
}

Status make_directories(const std::string& path) {
  for (size_t end = path.find('/', 1);; end = path.find('/', end + 1)) {
    const std::string part = path.substr(0, end);
    if (::mkdir(part.c_str(), 0700) == 0) {
      DRUMLIN_TRY(sync_parent(part));
    } else if (errno != EEXIST) {
      return file_error("create directory", part, errno);
    }
    if (end == std::string::npos) return {};
  }
}

void leave_note(const DataDir& dir, std::string_view note) {
  if (note.empty()) return;
  // Overwriting needs no new block. Unlike flock, this kind of lock can be tested without taking it.
  const int fd = dir.lock.get();
  struct flock mark = whole_file_lock();
  if (std::cmp_not_equal(::pwrite(fd, note.data(), note.size(), 0), note.size()) ||
      ::ftruncate(fd, static_cast<off_t>(note.size())) != 0 ||
      ::fcntl(fd, F_OFD_SETLK, &mark) != 0) {
    (void)!::ftruncate(fd, 0);
  }
}

OwnerNote note_of_owner(const std::string& path) {
  const std::string file = path + "/" + std::string(kLockName);
  const Fd fd(::open(file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (!fd.valid()) return {errno != ENOENT && errno != ENOTDIR};
  // The mark comes after the text, so the text of a marked file is complete.
  struct flock mark = whole_file_lock();
  if (::fcntl(fd.get(), F_OFD_GETLK, &mark) != 0) return {true};
  std::string text(kMaxNoteBytes, '\0');
  const ssize_t size = ::pread(fd.get(), text.data(), text.size(), 0);
  if (size <= 0) return {true};
  if (mark.l_type == F_UNLCK) return {false};
  text.resize(static_cast<size_t>(size));
  return {true, std::move(text)};
}

Result<DataDir> open_data_dir(const std::string& path) {
  auto opened = open_checked(path);
  if (opened.ok() || opened.is(Code::kFailedPrecondition)) return opened;
  return opened.status().with_context("data directory");
}

}  // namespace drumlin::host
