// For the simulated servers that nodes call.
#pragma once

#include <string>

#include "http/reader.h"

namespace drumlin::sim {

// Reads the next request, and returns its body. Yields.
inline Result<std::string> read_request(http::MessageReader& reader, http::RequestHead& head) {
  while (reader.next_head() == http::HeadScanner::Found::kNeedMore) {
    DRUMLIN_ASSIGN(const size_t n, reader.fill());
    if (n == 0) return Status(Code::kClosed);
  }
  if (reader.take_request(head)) return Status(Code::kInvalidArgument);
  std::string body(head.content_length.value_or(0), '\0');
  for (size_t at = 0; at < body.size();) {
    DRUMLIN_ASSIGN(const size_t n, reader.read_body(std::span(body).subspan(at)));
    at += n;
  }
  return body;
}

}  // namespace drumlin::sim
