// FileReader: an open, complete body file (body_file.h). All bytes that it returns have matched a
// checksum. Callable from any thread; calls block unless they say otherwise.
//
// An unreadable sector counts as damage, because other nodes can replace the bytes in it.
#pragma once

#include <memory>
#include <optional>
#include <span>

#include "base/buffer_pool.h"
#include "base/concurrency/guarded.h"
#include "drives/body_file.h"
#include "runtime/disk.h"

namespace drumlin::drives {

class FileReader {
 public:
  // A file whose trailer is damaged opens too. Errors of the disk; kUnsupported.
  static Result<std::shared_ptr<const FileReader>> open(BlockingDisk& disk, const FileId& id);
  FileReader(std::shared_ptr<BlockingFile> file, std::optional<Trailer> trailer)
      : file_(std::move(file)), trailer_(std::move(trailer)) {}

  // Nothing: it is damaged, or describes another file.
  const std::optional<Trailer>& trailer() const { return trailer_; }

  // Bytes [first, first + count) of the chunk, cut at its end. kNotFound: there is no such chunk.
  // kCorrupt. Unless `may_wait`, it reads only the page cache (kWouldBlock), and the bytes have
  // an origin.
  Result<Blob> read(uint32_t chunk, uint64_t first, uint64_t count, const BufferPool& buffers,
                    bool may_wait = true) const;
  // A whole chunk, checked against the caller's checksum instead of the trailer. kCorrupt.
  Result<Blob> read_expected(uint64_t offset, uint32_t size, uint32_t crc,
                             const BufferPool& buffers) const;

  Result<FileIdentity> identity() const { return file_->identity(); }
  // For a file that another program may have written. Afterwards it is durable, and reads see what
  // the device has.
  Status sync_and_drop_cache() const;

 private:
  const std::shared_ptr<BlockingFile> file_;
  const std::optional<Trailer> trailer_;
  // Bit n: a chunk whose number is n modulo 64 follows one that was read whole. So its read counts
  // as sequential, also between the reads of other downloads.
  mutable Guarded<uint64_t> next_chunks_;
};

// Bytes [first, first + count) of the chunk at `offset`, which has `size` bytes and these checksums
// of its pieces. Errors as FileReader::read().
struct StoredChunk {
  uint64_t offset = 0;
  uint32_t size = 0;
  std::span<const uint32_t> piece_crcs;
};
Result<Blob> read_checked(BlockingFile& file, const StoredChunk& chunk, uint64_t first,
                          uint64_t count, const BufferPool& buffers, bool may_wait);

}  // namespace drumlin::drives
