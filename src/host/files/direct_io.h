// Writes that bypass the page cache (O_DIRECT). Allocating, clearing and writing back cached pages
// takes about half of the CPU time of a large upload.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace drumlin::host {

// Below this size, waiting for the device costs more than the page cache.
inline constexpr size_t kMinDirectBytes = 128 << 10;

size_t page_bytes();

// Writes the whole pages at the beginning of `pieces` to the open file. Returns the
// number of bytes written; the caller writes the rest in the ordinary way. That number is 0 if the
// system has no direct I/O for the file. On failure returns -1, and sets errno. REQUIRES: `offset`
// is that of a page.
ssize_t write_pages_directly(int fd, off_t offset, std::span<const std::string_view> pieces);

// The pieces that hold bytes [first, first + count) of `pieces`, as far as those go.
std::vector<std::string_view> slice_pieces(std::span<const std::string_view> pieces, size_t first,
                                           size_t count = SIZE_MAX);
size_t size_of_pieces(std::span<const std::string_view> pieces);

}  // namespace drumlin::host
