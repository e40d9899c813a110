#include "host/system.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text/text.h"
#include "host/cgroups.h"
#include "host/error.h"
#include "host/fd.h"
#include "host/host.h"

namespace drumlin::host {
namespace {

Result<std::string> read_to_end(int fd, const std::string& name, size_t max_bytes) {
  const auto too_large = [&] {
    return Status(Code::kInvalidArgument, name + " exceeds the limit of " +
                                              std::to_string(max_bytes >> 20) +
                                              " MiB: check that it is the right file");
  };
  std::string out;
  if (struct stat info{}; ::fstat(fd, &info) == 0 && S_ISREG(info.st_mode)) {
    if (std::cmp_greater(info.st_size, max_bytes)) return too_large();
    out.reserve(static_cast<size_t>(info.st_size));
  }
  char block[16384];
  for (;;) {
    const ssize_t n = retry_interrupted([&] { return ::read(fd, block, sizeof block); });
    if (n < 0) return file_error("read", name, errno);
    if (n == 0) return out;
    if (out.size() + static_cast<size_t>(n) > max_bytes) return too_large();
    out.append(block, static_cast<size_t>(n));
  }
}

}  // namespace

void fill_random(std::span<char> into) {
  while (!into.empty()) {
    const ssize_t n = retry_interrupted([&] { return ::getrandom(into.data(), into.size(), 0); });
    DRUMLIN_CHECK(n > 0, "getrandom: ", error_text(errno));
    into = into.subspan(static_cast<size_t>(n));
  }
}

Result<std::string> read_boot_id() {
  DRUMLIN_ASSIGN(std::string id, read_file("/proc/sys/kernel/random/boot_id"));
  while (!id.empty() && id.back() == '\n')
    id.pop_back();
  return id;
}

size_t raise_file_limit() {
  rlimit limit{};
  DRUMLIN_CHECK_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  const rlim_t before = std::exchange(limit.rlim_cur, limit.rlim_max);
  return ::setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : before;
}

size_t most_fibers() {
  constexpr size_t kUsual = 65530;
  constexpr size_t kOthers = 4096;  // libraries, heap arenas, threads, a burst of spawns
  constexpr size_t kMost = size_t{1} << 20;
  const auto text = read_file("/proc/sys/vm/max_map_count");
  const size_t mappings = text.ok() ? parse_unsigned(trim(*text, "\n")).value_or(kUsual) : kUsual;
  return std::clamp((std::max(mappings, 2 * kOthers) - kOthers) / 2, kOthers / 2, kMost);
}

size_t usable_cores() {
  cpu_set_t allowed;
  const bool known = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0;
  const size_t cores = known
                           ? static_cast<size_t>(CPU_COUNT(&allowed))  // it fails beyond 1024 cores
                           : static_cast<size_t>(std::max(::sysconf(_SC_NPROCESSORS_ONLN), 1L));
  return std::clamp<size_t>(cpu_limit().value_or(cores), 1, cores);
}

void write_stderr(std::string_view line) {
  std::string text(line);
  text += '\n';
  // A node that halts must end although nobody reads its pipe.
  constexpr int kPatienceMs = 1000;
  pollfd writable{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&writable, 1, kPatienceMs) != 0)
    (void)!::write(STDERR_FILENO, text.data(), text.size());
}

observe::LogSink stderr_log_sink() {
  return [](observe::Level, std::string_view line) { write_stderr(line); };
}

Result<std::string> read_file_up_to(const std::string& path, size_t max_bytes) {
  const Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd.valid()) return file_error("open", path, errno);
  return read_to_end(fd.get(), path, max_bytes);
}

Result<std::string> read_standard_input(size_t max_bytes) {
  return read_to_end(STDIN_FILENO, "standard input", max_bytes);
}

Result<std::string> read_file(const std::string& path) {
  return read_file_up_to(path, kMaxFileBytes);
}

std::map<std::string, std::string> environment() {
  std::map<std::string, std::string> out;
  for (char** item = ::environ; item != nullptr && *item != nullptr; ++item) {
    const std::string_view text = *item;
    const size_t equals = text.find('=');
    if (equals != std::string_view::npos) {
      out.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
  }
  return out;
}

}  // namespace drumlin::host
