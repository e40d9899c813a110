#include "transfer/local_file.h"

#include <algorithm>

namespace drumlin::transfer {

Result<std::string> MemoryFile::read() {
  std::string piece = content_.substr(std::min(position_, content_.size()), piece_bytes_);
  position_ += piece.size();
  return piece;
}

Status MemoryFile::append(std::string_view bytes) {
  content_ += bytes;
  return {};
}

Status MemoryFile::truncate(uint64_t size) {
  content_.resize(size);
  return {};
}

}  // namespace drumlin::transfer
