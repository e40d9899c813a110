// Writes that bypass the page cache (O_DIRECT). Allocating, clearing and writing back cached pages
// takes about half of the CPU time of a large upload.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <string_view>

namespace drumlin::host {

// Below this size, waiting for the device costs more than the page cache.
inline constexpr size_t kMinDirectBytes = 128 << 10;

// Writes whole pages, up to 2 MiB, from the beginning of `bytes` to the open file. Returns the
// number of bytes written; the caller writes the rest in the ordinary way. That number is 0 if
// there are too few bytes, the offset is not that of a page, or the system has no direct I/O for
// the file. On failure returns -1, and sets errno.
ssize_t write_pages_directly(int fd, off_t offset, std::string_view bytes);

}  // namespace drumlin::host
