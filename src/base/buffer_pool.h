// BufferPool: memory for large bodies that is used again, and never cleared. The C library returns
// large blocks to the kernel, which clears and maps each page anew: that costs more than reading a file.
//
// Callable from any thread. Buffers, and blobs made of them, may outlive their pool.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "base/blob.h"

namespace drumlin {

// Writable bytes. Until they are written they may hold anything, also a former body.
class Buffer {
 public:
  std::span<char> bytes() const { return {data_.get(), size_}; }
  // Of the first `count` bytes, or all. REQUIRES: they were written.
  Blob into_blob(size_t count = SIZE_MAX) &&;

 private:
  friend class BufferPool;
  Buffer(std::shared_ptr<char[]> data, size_t size) : data_(std::move(data)), size_(size) {}
  std::shared_ptr<char[]> data_;
  size_t size_;
};

class BufferPool {
 public:
  static constexpr size_t kLeastBytes = 128 << 10;    // the C library reuses smaller blocks itself
  static constexpr size_t kMostIdleBytes = 16 << 20;  // beyond it the oldest blocks are freed

  BufferPool();
  // Takes at most a quarter more memory than `size`.
  Buffer take(size_t size) const;
  size_t idle_bytes() const;

 private:
  struct Shelf;
  std::shared_ptr<Shelf> shelf_;
};

}  // namespace drumlin
