// Bytes that are read once, from their start, and a buffer over them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin {

class ByteSource {
 public:
  virtual ~ByteSource() = default;
  // The next bytes, in a piece of any size; empty at the end. May yield.
  virtual Result<std::string> read() = 0;
};

// Buffered reading. A returned view lasts until the next call.
class SourceReader {
 public:
  explicit SourceReader(ByteSource& source) : source_(source) {}
  // `size` bytes; fewer only at the end of the source. peek() does not consume them.
  Result<std::string_view> peek(size_t size);
  Result<std::string_view> take(size_t size);
  // The next line with its '\n', which the last one may lack; empty at the end. kCorrupt if it has
  // more than `max` bytes.
  Result<std::string_view> take_line(size_t max);
  // kCorrupt if the source ends first.
  Status skip(uint64_t size);
  uint64_t offset() const { return offset_; }  // bytes consumed

 private:
  ByteSource& source_;
  std::string buffer_;
  size_t begin_ = 0;
  uint64_t offset_ = 0;
  bool ended_ = false;
};

// The error for an input that ends early.
Status truncated_input();

}  // namespace drumlin
