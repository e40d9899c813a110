// FileOrigin: where bytes that were just read and verified lie in a file, which never changes them.
// A socket can then take them from the page cache, without a copy (Stream::write_some_from_file()).
#pragma once

#include <cstdint>
#include <memory>

namespace drumlin {

class FileCalls;  // runtime/disk.h

struct FileOrigin {
  std::weak_ptr<FileCalls> file;
  uint64_t offset = 0;
  // Scheduler::switches() at the read; 0: unknown. The origin may be used only until the fiber
  // yields: later the cache may have read the pages again, and nothing has verified those.
  uint64_t turn = 0;
};

}  // namespace drumlin
