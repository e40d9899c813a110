#include "host/files/direct_io.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/guarded.h"
#include "host/error.h"
#include "host/fd.h"

namespace drumlin::host {
namespace {

// O_DIRECT belongs to the open file, which readers share, so the write opens the file again.
// The file's name would not do: it may refer to another file by now.
Fd reopen_for_direct_io(int fd) {
  const std::string path = "/proc/self/fd/" + std::to_string(fd);
  return Fd(
      retry_interrupted([&] { return ::open(path.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC); }));
}

constexpr size_t kHugePageBytes = 2 << 20;
constexpr size_t kMaxIdleHugePages = 8;

// A device takes contiguous memory in one segment. From ordinary pages, a virtual disk wrote half
// as fast.
struct alignas(kHugePageBytes) HugePage {
  std::array<char, kHugePageBytes> bytes;
};

class HugePagePool {
 public:
  std::unique_ptr<HugePage> take() {
    std::unique_ptr<HugePage> page;
    idle_.with([&page](auto& idle) {
      if (idle.empty()) return;
      page = std::move(idle.back());
      idle.pop_back();
    });
    if (page != nullptr) return page;
    page = std::make_unique_for_overwrite<HugePage>();
    // Both are hints. The second drops the small pages of memory that was used before.
    (void)::madvise(page.get(), kHugePageBytes, MADV_HUGEPAGE);
    (void)::madvise(page.get(), kHugePageBytes, MADV_DONTNEED);
    return page;
  }

  void give_back(std::unique_ptr<HugePage> page) {
    idle_.with([&page](auto& idle) {
      if (idle.size() < kMaxIdleHugePages) idle.push_back(std::move(page));
    });
  }

 private:
  Guarded<std::vector<std::unique_ptr<HugePage>>> idle_;
};

}  // namespace

ssize_t write_pages_directly(int fd, off_t offset, std::string_view bytes) {
  const auto page = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  if (bytes.size() < kMinDirectBytes || static_cast<size_t>(offset) % page != 0) return 0;
  Fd direct = reopen_for_direct_io(fd);
  if (!direct.valid()) return 0;
  static HugePagePool pool;
  std::unique_ptr<HugePage> copy = pool.take();
  const size_t size = std::min(bytes.size() / page * page, kHugePageBytes);
  std::memcpy(copy->bytes.data(), bytes.data(), size);
  const ssize_t written =
      retry_interrupted([&] { return ::pwrite(direct.get(), copy->bytes.data(), size, offset); });
  const int error = errno;
  pool.give_back(std::move(copy));
  direct.reset();
  errno = error;
  // EINVAL: the file system needs a larger alignment.
  return written < 0 && error == EINVAL ? 0 : written;
}

}  // namespace drumlin::host
