#include "tar/source.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace drumlin {

Result<std::string_view> SourceReader::peek(size_t size) {
  while (buffer_.size() - begin_ < size && !ended_) {
    buffer_.erase(0, std::exchange(begin_, 0));
    DRUMLIN_ASSIGN(const std::string piece, source_.read());
    ended_ = piece.empty();
    buffer_ += piece;
  }
  return std::string_view(buffer_).substr(begin_, size);
}

Result<std::string_view> SourceReader::take(size_t size) {
  DRUMLIN_ASSIGN(const std::string_view bytes, peek(size));
  begin_ += bytes.size();
  offset_ += bytes.size();
  return bytes;
}

Result<std::string_view> SourceReader::take_line(size_t max) {
  for (size_t searched = 0; searched < max;) {
    DRUMLIN_TRY(peek(searched + 1).status());
    const std::string_view bytes = std::string_view(buffer_).substr(begin_, max);
    if (bytes.size() == searched) return take(searched);
    const size_t end = bytes.find('\n', searched);
    if (end != std::string_view::npos) return take(end + 1);
    searched = bytes.size();
  }
  return Status(Code::kCorrupt, fmt::format("a line has more than {} bytes", max));
}

Status SourceReader::skip(uint64_t size) {
  constexpr uint64_t kStepBytes = 64 << 10;
  while (size > 0) {
    DRUMLIN_ASSIGN(const std::string_view bytes, take(std::min(size, kStepBytes)));
    if (bytes.empty()) return truncated_input();
    size -= bytes.size();
  }
  return {};
}

Status truncated_input() {
  return {Code::kCorrupt, "it is truncated"};
}

}  // namespace drumlin
