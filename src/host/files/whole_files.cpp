#include "host/files/whole_files.h"
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include "host/error.h"
#include "host/files/data_dir.h"

namespace drumlin::host {
namespace {

Status fill_and_name(const Fd& file, const std::string& temporary, const std::string& path,
                     std::string_view bytes, bool replace) {
  while (!bytes.empty()) {
    const ssize_t n =
        retry_interrupted([&] { return ::write(file.get(), bytes.data(), bytes.size()); });
    if (n < 0) return file_error("write", path, errno);
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  if (::fsync(file.get()) != 0) return file_error("sync", path, errno);
  if (!replace) {
    if (::link(temporary.c_str(), path.c_str()) == 0) return {};
    // exFAT and some network file systems have no hard links.
    if (::access(path.c_str(), F_OK) == 0) return file_error("create", path, EEXIST);
  }
  return ::rename(temporary.c_str(), path.c_str()) == 0 ? Status()
                                                        : file_error("create", path, errno);
}

Status write_whole_file(const std::string& path, std::string_view bytes, bool replace) {
  if (const size_t slash = path.rfind('/'); slash != std::string::npos && slash > 0)
    DRUMLIN_TRY(make_directories(path.substr(0, slash)));
  std::string temporary = path + ".tmp-XXXXXX";
  const Fd file(::mkostemp(temporary.data(), O_CLOEXEC));
  if (!file.valid()) return file_error("create", path, errno);
  const Status written = fill_and_name(file, temporary, path, bytes, replace);
  ::unlink(temporary.c_str());
  return written.ok() ? sync_parent(path) : written;
}

struct CloseDirectory {
  void operator()(DIR* directory) const { ::closedir(directory); }
};

}  // namespace

Status publish_file(const std::string& path, std::string_view bytes) {
  return write_whole_file(path, bytes, /*replace=*/false);
}

Status replace_file(const std::string& path, std::string_view bytes) {
  return write_whole_file(path, bytes, /*replace=*/true);
}

Status remove_file(const std::string& path) {
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
  return file_error("remove", path, errno);
}

Result<std::vector<ListedFile>> list_directory(const std::string& path, std::string_view prefix) {
  std::vector<ListedFile> out;
  const std::unique_ptr<DIR, CloseDirectory> directory(::opendir(path.c_str()));
  if (!directory && errno == ENOENT) return out;
  if (!directory) return file_error("list", path, errno);
  const int fd = ::dirfd(directory.get());
  for (;;) {
    errno = 0;
    const dirent* const entry = ::readdir(directory.get());  // NOLINT(concurrency-mt-unsafe)
    if (entry == nullptr) break;
    if (!std::string_view(entry->d_name).starts_with(prefix)) continue;
    struct stat info {};
    if (::fstatat(fd, entry->d_name, &info, 0) != 0) {
      if (errno != ENOENT) break;
    } else if (S_ISREG(info.st_mode)) {
      out.push_back({entry->d_name, static_cast<uint64_t>(info.st_size)});
    }
  }
  if (errno != 0) return file_error("list", path, errno);
  (void)::fsync(fd);  // read-only file systems may refuse it
  return out;
}

Result<std::string> read_file_range(const std::string& path, uint64_t offset, uint64_t size) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat info {};
  if (!file.valid() || ::fstat(file.get(), &info) != 0) return file_error("open", path, errno);
  const auto length = static_cast<uint64_t>(info.st_size);
  std::string out(std::min(size, length - std::min(offset, length)), '\0');
  for (size_t at = 0; at < out.size();) {
    const ssize_t n = retry_interrupted([&] {
      return ::pread(file.get(), &out[at], out.size() - at, static_cast<off_t>(offset + at));
    });
    if (n < 0) return file_error("read", path, errno);
    if (n == 0) out.resize(at);
    at += static_cast<size_t>(n);
  }
  return out;
}

}  // namespace drumlin::host
