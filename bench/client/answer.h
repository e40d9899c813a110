// AnswerReader: takes the bytes of one answer as they come and says what is wrong with it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "bench/client/request.h"

namespace drumlin::bench {

// Empty if it is not there.
std::string_view text_between(std::string_view text, std::string_view before,
                              std::string_view after);

class AnswerReader {
 public:
  void begin(const Prepared& request);
  // Returns true at the end of the answer; then error() is empty if it is as the request wants it,
  // and must_close() says whether the connection can be used again.
  bool feed(std::string_view bytes);
  // Instead, what GrpcConnection says of the answer.
  void take_call(const std::string& message, const std::string& error);
  const std::string& error() const { return error_; }
  bool must_close() const { return close_; }
  uint64_t body_bytes() const { return got_; }
  int status() const { return status_; }
  const std::string& etag() const { return etag_; }  // without quotes
  // The body of an answer that is not compared: any_body, listings, errors.
  const std::string& text() const { return text_; }

 private:
  // What comes next.
  enum class Place : unsigned char { kHead, kBody, kChunkSize, kChunk, kChunkEnd, kTrailer, kEnd };

  bool take_head(std::string_view& bytes);
  void parse_head(std::string_view head);
  void take_chunks(std::string_view& bytes);
  void take_chunk_line();
  void take_body(std::string_view& rest);
  void broken(std::string_view what);
  void judge();

  const Prepared* request_ = nullptr;
  std::string head_;  // or a line between chunks, until it is complete
  std::string text_;  // of a body that is not compared as it comes
  std::string error_;
  std::string etag_;
  Place place_ = Place::kHead;
  bool encrypted_ = false;
  bool close_ = false;
  bool equal_ = true;
  int status_ = 0;
  uint64_t length_ = 0;  // as the head says
  uint64_t left_ = 0;    // of the body, or of the chunk
  uint64_t got_ = 0;
};

}  // namespace drumlin::bench
