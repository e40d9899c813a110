// Reads whole files that may be damaged, for code that extracts their intact parts.
#pragma once

#include <algorithm>
#include <span>
#include <string>

#include "runtime/disk.h"
#include "runtime/read_again.h"

namespace drumlin {

// Sectors that the disk cannot read are returned as zeros, which the caller's checksums reject.
// Fails if no sector can be read: that is a fault of the disk, not damage of the file. Blocks.
inline Result<std::string> read_damaged_file(BlockingDisk& disk, const std::string& path) {
  constexpr size_t kSector = 4096;
  auto file = disk.open(path, OpenMode::kRead);
  if (!file.ok()) return file.status().with_context(path);
  DRUMLIN_ASSIGN(const uint64_t size, (*file)->size());
  std::string bytes(size, '\0');
  const Status whole = read_again(**file, 0, bytes).status();
  bool any = whole.ok();
  for (size_t at = 0; !whole.ok() && at < size; at += kSector) {
    const std::span<char> sector = std::span(bytes).subspan(at, std::min(kSector, size - at));
    const bool read = read_again(**file, at, sector).ok();
    if (!read) std::ranges::fill(sector, '\0');
    any = any || read;
  }
  if (!any) return whole.with_context(path);
  return bytes;
}

}  // namespace drumlin
