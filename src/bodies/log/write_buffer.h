// WriteBuffer: the last bytes of a segment, until a job writes them. Even a write to the page cache
// waits while the file system is frozen or its journal hangs, so a reactor must not make one.
//
// Callable from any thread. Only write_to() waits for the disk.
#pragma once

#include <atomic>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/concurrency/flag_lock.h"
#include "runtime/disk.h"

namespace drumlin::bodies {

class WriteBuffer {
 public:
  // REQUIRES: `offset` is the end of the file with the buffered bytes.
  void append(uint64_t offset, std::span<const std::string_view> pieces);
  bool empty() const { return start_ == kEmpty; }
  // False: the file has these bytes. REQUIRES: they came with one append, or were never buffered.
  bool read(uint64_t offset, std::span<char> into) const;
  // Writes all that was appended before the call, and subtracts the number of bytes from `total`.
  // After an error they stay here, and the call may be repeated.
  Status write_to(BlockingFile& file, std::atomic<uint64_t>& total);
  // Frees the memory that is kept for further appends.
  void shrink();

 private:
  static constexpr uint64_t kEmpty = UINT64_MAX;

  LockFlag one_writer_;
  mutable LockFlag changing_;             // protects the next three members
  std::atomic<uint64_t> start_ = kEmpty;  // the offset of the first buffered byte
  std::string writing_;                   // does not change while it is being written
  std::string waiting_;                   // follows it
};

}  // namespace drumlin::bodies
