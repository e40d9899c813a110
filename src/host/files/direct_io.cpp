#include "host/files/direct_io.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/concurrency/guarded.h"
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

size_t page_bytes() {
  return static_cast<size_t>(::sysconf(_SC_PAGESIZE));
}

ssize_t write_pages_directly(int fd, off_t offset, std::span<const std::string_view> pieces) {
  Fd direct = reopen_for_direct_io(fd);
  if (!direct.valid()) return 0;
  static HugePagePool pool;
  std::unique_ptr<HugePage> copy = pool.take();
  const size_t whole = size_of_pieces(pieces) / page_bytes() * page_bytes();
  size_t done = 0;
  int error = 0;
  while (done < whole) {
    const size_t size = std::min(whole - done, kHugePageBytes);
    char* end = copy->bytes.data();
    for (const std::string_view piece : slice_pieces(pieces, done, size))
      end = std::copy_n(piece.data(), piece.size(), end);
    const ssize_t written = retry_interrupted([&] {
      return ::pwrite(direct.get(), copy->bytes.data(), size, offset + static_cast<off_t>(done));
    });
    if (written < 0) error = errno;
    if (written > 0) done += static_cast<size_t>(written);
    if (std::cmp_not_equal(written, size)) break;
  }
  pool.give_back(std::move(copy));
  direct.reset();
  errno = error;
  // EINVAL: the file system needs a larger alignment.
  return error == 0 || error == EINVAL ? static_cast<ssize_t>(done) : -1;
}

std::vector<std::string_view> slice_pieces(std::span<const std::string_view> pieces, size_t first,
                                           size_t count) {
  std::vector<std::string_view> out;
  for (const std::string_view piece : pieces) {
    const size_t skipped = std::min(first, piece.size());
    first -= skipped;
    const std::string_view part = piece.substr(skipped, count);
    count -= part.size();
    if (!part.empty()) out.push_back(part);
  }
  return out;
}

size_t size_of_pieces(std::span<const std::string_view> pieces) {
  size_t size = 0;
  for (const std::string_view piece : pieces)
    size += piece.size();
  return size;
}

}  // namespace drumlin::host
