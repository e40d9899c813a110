// OpenFiles: manages the open segments. There may be more segments than a process may open files,
// so segments that are only read are opened on demand, and closed when many others are in use.
//
// Callable from any thread. A file stays open as long as a caller has it.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <string>

#include "base/concurrency/flag_lock.h"
#include "bodies/log/format.h"
#include "bodies/log/write_buffer.h"
#include "kv/api/kv.h"
#include "runtime/disk.h"

namespace drumlin::bodies {

struct SegmentFile {
  FileHeader header;  // of a file from before the start: only the number
  std::string path;
  bool of_log = false;               // a file of the log, which writes and syncs it
  std::atomic<uint64_t> bytes = 0;   // size, including appended bytes
  std::atomic<uint64_t> synced = 0;  // how many of these are durable
  std::atomic<bool> grows = false;   // more bytes may be appended
  WriteBuffer buffer;                // those of `bytes` that the file does not have yet
  bool unsynced() const { return !of_log && synced != bytes; }

 private:
  friend class OpenFiles;
  LockFlag changing_;                   // protects the next three members
  std::shared_ptr<BlockingFile> file_;  // null: closed
  bool used_ = false;                   // since it was last considered for closing
  bool removed_ = false;                // it cannot be opened again
};

class OpenFiles {
 public:
  // `disk` must outlive it. Keeps up to `most` files open, and also those that must not be closed:
  // unsynced files, because the kernel reports a failed write-back only to open descriptors; and
  // removed files, which a reader may still need.
  OpenFiles(BlockingDisk& disk, size_t most) : disk_(disk), most_(most) {}

  // Adds a file that was opened for writing.
  void add(const std::shared_ptr<SegmentFile>& segment, std::shared_ptr<BlockingFile> file);
  // Returns the file for reading or syncing. kWouldBlock.
  Result<std::shared_ptr<BlockingFile>> get(const std::shared_ptr<SegmentFile>& segment,
                                            kv::Access access);
  // Closes the writable descriptor of a segment that is complete and synced. XFS keeps the blocks
  // that it has allocated beyond the end of a growing file until then.
  void close_written(SegmentFile& segment);
  // If the segment is open, it stays so: it may have lost its name, and could not be opened again.
  static void keep_open(SegmentFile& segment);
  // Removes the segment from the disk. Callers that have it can still read it.
  Status remove(const std::shared_ptr<SegmentFile>& segment);

 private:
  void close_some();

  BlockingDisk& disk_;
  const size_t most_;
  LockFlag changing_;  // protects open_
  // The front is the next to close, unless it was used.
  std::deque<std::weak_ptr<SegmentFile>> open_;
};

}  // namespace drumlin::bodies
