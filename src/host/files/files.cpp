#include "host/files/files.h"
#include "host/host.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <climits>
#include <thread>
#include <utility>

#include "host/error.h"
#include "host/files/closer.h"
#include "host/files/data_dir.h"
#include "host/files/direct_io.h"

namespace drumlin::host {
namespace {

// A large write goes to the disk in steps of whole pieces, of at least this size. So the disk works
// on one step while the next is copied, and the sync finds little left to do.
constexpr size_t kStepBytes = 1 << 20;
constexpr size_t kMinWrittenBack = kStepBytes / 2;

// Offsets beyond the range of off_t become negative; the kernel refuses those.
off_t to_offset(uint64_t position) {
  return static_cast<off_t>(position);
}

// A path that stays below the data directory, "." for the directory itself.
Result<std::string> checked(std::string_view path) {
  if (path.empty()) return std::string(".");
  const auto bad = [&] {
    return Status(Code::kInvalidArgument, "not a path in the data directory: " + std::string(path));
  };
  if (path == kLockName || path.find('\0') != std::string_view::npos) return bad();
  size_t begin = 0;
  while (begin <= path.size()) {
    const size_t end = std::min(path.find('/', begin), path.size());
    const std::string_view part = path.substr(begin, end - begin);
    if (part.empty() || part == "." || part == "..") return bad();
    begin = end + 1;
  }
  return std::string(path);
}

int open_flags(OpenMode mode) {
  switch (mode) {
    case OpenMode::kRead:
      return O_RDONLY;
    case OpenMode::kReadWrite:
      return O_RDWR;
    case OpenMode::kCreate:
      return O_RDWR | O_CREAT;
    case OpenMode::kCreateNew:
      return O_RDWR | O_CREAT | O_EXCL;
  }
  DRUMLIN_UNREACHABLE();
}

// Of a sync: a full disk is no excuse for a second try, as it is for a write.
Status never_again(const Status& failed) {
  return failed.is(Code::kNoSpace) ? Status(Code::kIo, failed.message()) : failed;
}

// Only for calls that take a path. After a write or a sync that was refused, as on a network file
// system, it is not known what the file holds.
Status path_error(std::string_view what, std::string_view path, int error) {
  const Status failed = file_error(what, path, error);
  return error == EACCES ? failed.with_reason(Reason::kForbiddenPath) : failed;
}

FileIdentity identity_in(const struct stat& info) {
  return {info.st_dev, info.st_ino, info.st_nlink};
}

struct CloseDir {
  void operator()(DIR* dir) const { ::closedir(dir); }
};

}  // namespace

BlockingPosixFile::~BlockingPosixFile() {
  Closer::close(std::move(fd_));
}

Status BlockingPosixFile::error(std::string_view what, int error) const {
  return file_error(what, path_, error);
}

Result<size_t> BlockingPosixFile::read_at(uint64_t offset, std::span<char> into) {
  size_t done = 0;
  while (done < into.size()) {
    const ssize_t n = retry_interrupted([&] {
      return ::pread(fd_.get(), into.data() + done, into.size() - done, to_offset(offset + done));
    });
    if (n < 0) return error("read", errno);
    if (n == 0) break;
    done += static_cast<size_t>(n);
  }
  return done;
}

bool BlockingPosixFile::read_cached(uint64_t offset, std::span<char> into) {
  const iovec part{into.data(), into.size()};
  const ssize_t n = ::preadv2(fd_.get(), &part, 1, to_offset(offset), RWF_NOWAIT);
  return n >= 0 && static_cast<size_t>(n) == into.size();
}

Status BlockingPosixFile::write_at(uint64_t offset, std::string_view bytes) {
  size_t done = 0;
  while (done < bytes.size()) {
    const ssize_t n = retry_interrupted([&] {
      return ::pwrite(fd_.get(), bytes.data() + done, bytes.size() - done,
                      to_offset(offset + done));
    });
    if (n < 0) return error("write", errno);
    if (n == 0) return error("write", EIO);
    done += static_cast<size_t>(n);
  }
  return {};
}

Status BlockingPosixFile::write_pieces(uint64_t offset, std::span<const std::string_view> pieces) {
  std::vector<iovec> parts;
  size_t bytes = 0;  // of `parts`
  const auto step = [&]() -> Status {
    DRUMLIN_TRY(write_all(offset, parts));
    if (bytes >= kMinWrittenBack) begin_write_back(offset, bytes);
    offset += std::exchange(bytes, 0);
    parts.clear();
    return {};
  };
  for (const std::string_view piece : pieces) {
    if (piece.empty()) continue;
    // pwritev only reads; iovec has no const.
    parts.push_back({const_cast<char*>(piece.data()), piece.size()});
    bytes += piece.size();
    if (bytes >= kStepBytes) DRUMLIN_TRY(step());
  }
  return step();
}

// Other threads may write the neighbouring bytes. If they dirty a cached page that a direct write
// overlaps, the kernel fails the next sync.
Status BlockingPosixFile::write_direct(uint64_t offset, std::string_view bytes) {
  const std::array pieces{bytes};
  const bool aligned = offset % page_bytes() == 0;
  return aligned ? write_pieces_direct(offset, pieces) : write_pieces(offset, pieces);
}

// The partial pages at both ends go through the cache, which has their other bytes.
Status BlockingPosixFile::write_pieces_direct(uint64_t offset,
                                              std::span<const std::string_view> pieces) {
  if (size_of_pieces(pieces) < kMinDirectBytes) return write_pieces(offset, pieces);
  const size_t head = (page_bytes() - offset % page_bytes()) % page_bytes();
  DRUMLIN_TRY(write_pieces(offset, slice_pieces(pieces, 0, head)));
  const ssize_t n =
      write_pages_directly(fd_.get(), to_offset(offset + head), slice_pieces(pieces, head));
  if (n < 0) return error("write", errno);
  const size_t written = head + static_cast<size_t>(n);
  return write_pieces(offset + written, slice_pieces(pieces, written));
}

// Without a flag that waits, the call leaves errors of the device for fdatasync to report. Where
// the system does not offer it, sync() does all the work.
void BlockingPosixFile::begin_write_back(uint64_t offset, size_t bytes) {
  if (::sync_file_range(fd_.get(), to_offset(offset), to_offset(bytes), SYNC_FILE_RANGE_WRITE) == 0)
    return;
  if (errno == EIO || errno == ENOSPC || errno == EDQUOT) write_back_error_ = errno;
}

Status BlockingPosixFile::write_all(uint64_t offset, std::span<iovec> parts) {
  for (std::span<iovec> rest = parts; !rest.empty();) {
    const int count = static_cast<int>(std::min<size_t>(rest.size(), IOV_MAX));
    const ssize_t n = retry_interrupted(
        [&] { return ::pwritev(fd_.get(), rest.data(), count, to_offset(offset)); });
    if (n <= 0) return error("write", n < 0 ? errno : EIO);
    auto done = static_cast<size_t>(n);
    offset += done;
    for (; !rest.empty() && done >= rest.front().iov_len; rest = rest.subspan(1))
      done -= rest.front().iov_len;
    if (done == 0) continue;
    rest.front() = {static_cast<char*>(rest.front().iov_base) + done, rest.front().iov_len - done};
  }
  return {};
}

Status BlockingPosixFile::sync() {
  if (const int earlier = write_back_error_) return never_again(error("write back", earlier));
  // fdatasync: it leaves out times, but not a size that is needed to read the bytes back. It is not
  // called again if a signal interrupts it: a sync that failed must not be retried
  // (runtime/disk.h).
  return ::fdatasync(fd_.get()) == 0 ? Status() : never_again(error("sync", errno));
}

Status BlockingPosixFile::truncate(uint64_t size) {
  const int r = retry_interrupted([&] { return ::ftruncate(fd_.get(), to_offset(size)); });
  return r == 0 ? Status() : error("truncate", errno);
}

Status BlockingPosixFile::preallocate(uint64_t size) {
  if (size == 0) return {};
  int r = EINTR;
  while (r == EINTR)
    r = ::posix_fallocate(fd_.get(), 0, to_offset(size));
  return r == 0 ? Status() : error("preallocate", r);
}

Result<uint64_t> BlockingPosixFile::size() {
  struct stat info {};
  if (::fstat(fd_.get(), &info) != 0) return error("stat", errno);
  return static_cast<uint64_t>(info.st_size);
}

Result<FileIdentity> BlockingPosixFile::identity() {
  struct stat info {};
  if (::fstat(fd_.get(), &info) != 0) return error("stat", errno);
  return identity_in(info);
}

Status BlockingPosixFile::drop_cache() {
  const int r = ::posix_fadvise(fd_.get(), 0, 0, POSIX_FADV_DONTNEED);
  return r == 0 ? Status() : error("drop the cache of", r);
}

void BlockingPosixFile::allow_read_ahead(bool allowed) {
  reads_ahead_.with([&](bool& reads_ahead) {
    if (std::exchange(reads_ahead, allowed) != allowed)
      (void)::posix_fadvise(fd_.get(), 0, 0, allowed ? POSIX_FADV_NORMAL : POSIX_FADV_RANDOM);
  });
}

// Linux takes the descriptor before it creates the file, so such a failure has had no effect.
Result<Fd> BlockingPosixDisk::open_at(std::string_view path, int flags) {
  constexpr Duration kPause = std::chrono::milliseconds(20);
  DRUMLIN_ASSIGN(const std::string name, checked(path));
  for (Duration waited{};; waited += kPause) {
    Fd fd(
        retry_interrupted([&] { return ::openat(root_, name.c_str(), flags | O_CLOEXEC, 0600); }));
    if (fd.valid()) {
      if (has_waited_in_vain_) has_waited_in_vain_ = false;
      return fd;
    }
    const Status failed = path_error("open", path, errno);
    if (!failed.is(Code::kExhausted) || Closer::serves_this_thread()) return failed;
    if (waited >= patience_) has_waited_in_vain_ = true;
    if (has_waited_in_vain_) return failed;
    std::this_thread::sleep_for(kPause);
  }
}

Result<std::unique_ptr<BlockingPosixFile>> BlockingPosixDisk::open_posix(std::string_view path,
                                                                         OpenMode mode) {
  DRUMLIN_ASSIGN(Fd fd, open_at(path, open_flags(mode)));
  struct stat info {};
  if (::fstat(fd.get(), &info) != 0) return file_error("open", path, errno);
  if (S_ISDIR(info.st_mode)) return file_error("open", path, EISDIR);  // O_RDONLY lets it through
  // Reactors read cached pages, and an update of the access time may wait for the journal. Only the
  // owner may set this flag. As a flag of openat() it could fail after the file has been created.
  (void)::fcntl(fd.get(), F_SETFL, O_NOATIME);
  return std::make_unique<BlockingPosixFile>(std::move(fd), std::string(path));
}

Result<std::unique_ptr<BlockingFile>> open_file(const std::string& path, OpenMode mode) {
  Fd fd(
      retry_interrupted([&] { return ::open(path.c_str(), open_flags(mode) | O_CLOEXEC, 0600); }));
  struct stat info {};
  if (!fd.valid() || ::fstat(fd.get(), &info) != 0) return file_error("open", path, errno);
  if (!S_ISREG(info.st_mode)) return Status(Code::kInvalidArgument, path + " is no regular file");
  return std::unique_ptr<BlockingFile>(std::make_unique<BlockingPosixFile>(std::move(fd), path));
}

Result<std::unique_ptr<BlockingFile>> BlockingPosixDisk::open(std::string_view path,
                                                              OpenMode mode) {
  DRUMLIN_ASSIGN(std::unique_ptr<BlockingFile> file, open_posix(path, mode));
  return file;
}

Status BlockingPosixDisk::rename(std::string_view from, std::string_view to) {
  DRUMLIN_ASSIGN(const std::string source, checked(from));
  DRUMLIN_ASSIGN(const std::string target, checked(to));
  if (::renameat(root_, source.c_str(), root_, target.c_str()) == 0) return {};
  return path_error("rename", source + " to " + target, errno);
}

Status BlockingPosixDisk::link(std::string_view from, std::string_view to) {
  DRUMLIN_ASSIGN(const std::string source, checked(from));
  DRUMLIN_ASSIGN(const std::string target, checked(to));
  if (::linkat(root_, source.c_str(), root_, target.c_str(), AT_SYMLINK_FOLLOW) == 0) return {};
  return file_error("link", source + " to " + target, errno);
}

Status BlockingPosixDisk::remove(std::string_view path) {
  DRUMLIN_ASSIGN(const std::string name, checked(path));
  if (::unlinkat(root_, name.c_str(), 0) == 0) return {};
  if (errno == EISDIR && ::unlinkat(root_, name.c_str(), AT_REMOVEDIR) == 0) return {};
  return path_error("remove", path, errno);
}

Status BlockingPosixDisk::create_dir(std::string_view path) {
  DRUMLIN_ASSIGN(const std::string name, checked(path));
  if (::mkdirat(root_, name.c_str(), 0700) == 0) return {};
  if (errno != EEXIST) return path_error("create directory", path, errno);
  struct stat info {};
  if (::fstatat(root_, name.c_str(), &info, 0) == 0 && S_ISDIR(info.st_mode)) return {};
  return file_error("create directory", path, EEXIST);
}

Status BlockingPosixDisk::sync_dir(std::string_view path) {
  DRUMLIN_ASSIGN(const Fd fd, open_at(path, O_RDONLY | O_DIRECTORY));
  return ::fsync(fd.get()) == 0 ? Status() : never_again(file_error("sync directory", path, errno));
}

bool BlockingPosixDisk::is_forbidden(std::string_view directory) {
  const Result<std::string> name = checked(directory);
  return name.ok() && ::faccessat(root_, name->c_str(), R_OK | W_OK | X_OK, AT_EACCESS) != 0 &&
         errno == EACCES;
}

Result<std::vector<DirEntry>> BlockingPosixDisk::list(std::string_view path) {
  DRUMLIN_ASSIGN(Fd fd, open_at(path, O_RDONLY | O_DIRECTORY));
  const std::unique_ptr<DIR, CloseDir> dir(::fdopendir(fd.get()));
  if (dir == nullptr) return file_error("list", path, errno);
  const int borrowed = fd.release();  // closedir() closes it
  const uid_t user = ::geteuid();
  std::vector<DirEntry> entries;
  for (;;) {
    errno = 0;
    const dirent* found = ::readdir(dir.get());
    if (found == nullptr && errno != 0) return file_error("list", path, errno);
    if (found == nullptr) break;
    const std::string_view name = found->d_name;
    if (name == "." || name == ".." || (path.empty() && name == kLockName)) continue;
    struct stat info {};
    if (::fstatat(borrowed, found->d_name, &info, 0) != 0) {
      if (errno == ENOENT) continue;  // removed meanwhile
      return file_error("stat", name, errno);
    }
    const bool is_directory = S_ISDIR(info.st_mode);
    // Only the files of others need a further call, which also knows groups and access lists.
    const bool readable = (info.st_uid == user && (info.st_mode & S_IRUSR) != 0) ||
                          ::faccessat(borrowed, found->d_name, R_OK, AT_EACCESS) == 0 ||
                          errno != EACCES;
    entries.push_back({std::string(name), is_directory,
                       is_directory ? 0 : static_cast<uint64_t>(info.st_size), readable,
                       identity_in(info)});
  }
  std::sort(entries.begin(), entries.end(),
            [](const DirEntry& a, const DirEntry& b) { return a.name < b.name; });
  return entries;
}

Result<DiskSpace> BlockingPosixDisk::space() {
  struct statvfs info {};
  if (retry_interrupted([&] { return ::fstatvfs(root_, &info); }) != 0) {
    return file_error("stat", "", errno);
  }
  return space_of(info);
}

DiskSpace space_of(const struct statvfs& info) {
  constexpr uint64_t kUnlimited = uint64_t{1} << 60;
  const uint64_t unit = info.f_frsize != 0 ? info.f_frsize : info.f_bsize;
  if (info.f_blocks == 0 || unit == 0) return {kUnlimited, kUnlimited};  // it keeps no count
  const uint64_t blocks = std::min<uint64_t>(info.f_blocks, kUnlimited / unit);
  const uint64_t total = blocks * unit;
  const uint64_t in_blocks = std::min<uint64_t>(info.f_bavail, blocks) * unit;
  uint64_t free = in_blocks;
  // A file system can run out of files, too: it has no more room than it has files left. One
  // without that limit has f_files 0, or more free files than files: -1 on CephFS.
  if (info.f_favail < info.f_files) {
    const double files_left =
        static_cast<double>(info.f_favail) / static_cast<double>(info.f_files);
    free = std::min(free, static_cast<uint64_t>(static_cast<double>(total) * files_left));
  }
  return {free, total, free < in_blocks};
}

}  // namespace drumlin::host
