#include "host/operator.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <memory>

#include "base/check.h"
#include "host/error.h"
#include "host/fd.h"
#include "host/files/data_dir.h"
#include "host/log_writer.h"
#include "host/system.h"

namespace drumlin::host {
namespace {

Status write_all(int fd, const std::string& path, std::string_view text) {
  while (!text.empty()) {
    const ssize_t n = retry_interrupted([&] { return ::write(fd, text.data(), text.size()); });
    if (n < 0) return file_error("write", path, errno);
    text.remove_prefix(static_cast<size_t>(n));
  }
  return {};
}

// Gives the finished file its name. link(2) never replaces an existing file. On a file system
// without links, two processes that create the same file at once both succeed, and the later one
// wins.
Status name_file(const std::string& temporary, const std::string& path, Existing existing) {
  if (existing == Existing::kKeep) {
    if (::link(temporary.c_str(), path.c_str()) == 0) {
      (void)::unlink(temporary.c_str());
      return {};
    }
    if (errno == EEXIST || ::access(path.c_str(), F_OK) == 0) {
      (void)::unlink(temporary.c_str());
      return file_error("create", path, EEXIST);
    }
  }
  if (::rename(temporary.c_str(), path.c_str()) == 0) return {};
  const int error = errno;
  (void)::unlink(temporary.c_str());
  return file_error("create", path, error);
}

}  // namespace

std::string host_name() {
  char name[HOST_NAME_MAX + 1] = {};
  DRUMLIN_CHECK_EQ(::gethostname(name, sizeof name), 0);
  return name;
}

bool stderr_is_terminal() {
  return ::isatty(STDERR_FILENO) == 1;
}

std::string absolute_path(const std::string& path) {
  struct Free {
    void operator()(char* text) const { std::free(text); }
  };
  const std::unique_ptr<char, Free> resolved(::realpath(path.c_str(), nullptr));
  return resolved == nullptr ? path : resolved.get();
}

bool is_directory(const std::string& path) {
  struct stat info {};
  return ::stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode);
}

bool is_file(const std::string& path) {
  struct stat info {};
  return ::stat(path.c_str(), &info) == 0 && S_ISREG(info.st_mode);
}

Result<std::vector<std::string>> list_directory(const std::string& path) {
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir(path.c_str()), ::closedir);
  std::vector<std::string> out;
  if (directory == nullptr) {
    if (errno == ENOENT) return out;
    return file_error("open", path, errno);
  }
  errno = 0;
  while (const dirent* entry = ::readdir(directory.get())) {
    const std::string name = entry->d_name;
    if (name != "." && name != "..") out.push_back(name);
  }
  if (errno != 0) return file_error("read", path, errno);
  std::sort(out.begin(), out.end());
  return out;
}

Status write_private_file(const std::string& path, std::string_view text, Existing existing) {
  const size_t slash = path.rfind('/');
  if (slash != std::string::npos && slash != 0)
    DRUMLIN_TRY(make_directories(path.substr(0, slash)));
  // The name has no process id, because containers that share a volume may all use id 1.
  constexpr std::string_view kEnd = ".new";
  std::string temporary = path + ".XXXXXX" + std::string(kEnd);
  {
    const Fd fd(::mkostemps(temporary.data(), kEnd.size(), O_CLOEXEC));
    if (!fd.valid()) return file_error("create", path, errno);
    Status written = write_all(fd.get(), temporary, text);
    if (written.ok() && ::fsync(fd.get()) != 0) written = file_error("sync", temporary, errno);
    if (!written.ok()) {
      (void)::unlink(temporary.c_str());
      return written;
    }
  }
  DRUMLIN_TRY(name_file(temporary, path, existing));
  return sync_parent(path);
}

Result<NodeLog> open_node_log(const std::string& path) {
  DRUMLIN_ASSIGN(const std::shared_ptr<LogWriter> errors, LogWriter::for_stderr());
  if (path.empty()) {
    return NodeLog{[errors](observe::Level, std::string_view line) { errors->write(line); },
                   [errors] { return errors->dropped(); }};
  }
  Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!fd.valid()) return file_error("open", path, errno);
  DRUMLIN_ASSIGN(const std::shared_ptr<LogWriter> file, LogWriter::start(std::move(fd)));
  const auto write = [errors, file](observe::Level level, std::string_view line) {
    file->write(line);
    if (level >= observe::Level::kWarn) errors->write(line);
  };
  return NodeLog{write, [file] { return file->dropped(); }};
}

}  // namespace drumlin::host
