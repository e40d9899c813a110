#include "bench/client/answer.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>

#include "base/text/text.h"

namespace drumlin::bench {
namespace {

constexpr size_t kHeadLimit = 32 << 10;

template <typename Number>
std::optional<Number> number_at(std::string_view text) {
  Number out{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (error != std::errc() || end == text.data()) return std::nullopt;
  return out;
}

char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
}

// The value of a header; `name` in lower case.
std::optional<std::string_view> header(std::string_view head, std::string_view name) {
  for (size_t at = head.find("\r\n"); at != std::string_view::npos;
       at = head.find("\r\n", at + 2)) {
    const std::string_view line = head.substr(at + 2);
    if (line.size() <= name.size() || line[name.size()] != ':') continue;
    size_t i = 0;
    while (i < name.size() && lower(line[i]) == name[i])
      ++i;
    if (i < name.size()) continue;
    std::string_view value = line.substr(name.size() + 1, line.find("\r\n") - name.size() - 1);
    while (value.starts_with(' '))
      value.remove_prefix(1);
    return value;
  }
  return std::nullopt;
}

size_t count(std::string_view text, std::string_view what) {
  size_t n = 0;
  for (size_t at = text.find(what); at != std::string_view::npos; at = text.find(what, at + 1))
    ++n;
  return n;
}

}  // namespace

std::string_view text_between(std::string_view text, std::string_view before,
                              std::string_view after) {
  const size_t found = text.find(before);
  if (found == std::string_view::npos) return {};
  const size_t begin = found + before.size();
  const size_t end = text.find(after, begin);
  return end == std::string_view::npos ? std::string_view() : text.substr(begin, end - begin);
}

void AnswerReader::begin(const Prepared& request) {
  request_ = &request;
  head_.clear();
  text_.clear();
  error_.clear();
  etag_.clear();
  place_ = Place::kHead;
  encrypted_ = close_ = false;
  equal_ = true;
  status_ = 0;
  length_ = left_ = got_ = 0;
}

bool AnswerReader::feed(std::string_view bytes) {
  if (place_ == Place::kHead && !take_head(bytes)) return !error_.empty();
  if (place_ == Place::kBody) {
    take_body(bytes);
    if (left_ == 0) place_ = Place::kEnd;
  } else {
    take_chunks(bytes);
  }
  if (place_ != Place::kEnd) return false;
  if (error_.empty() && !bytes.empty()) broken("more than was promised");
  judge();
  return true;
}

void AnswerReader::take_call(const std::string& message, const std::string& error) {
  status_ = request_->status;
  got_ = message.size();
  text_ = message;
  error_ = error;
  close_ = !error.empty();
  judge();
}

// Leaves in `bytes` what comes after the head. False: the head is not complete, or broken.
bool AnswerReader::take_head(std::string_view& bytes) {
  const size_t end = bytes.find("\r\n\r\n");
  if (head_.empty() && end != std::string_view::npos) {  // the usual case: no copy
    parse_head(bytes.substr(0, end + 2));
    bytes.remove_prefix(end + 4);
  } else {
    const size_t before = head_.size();
    head_.append(bytes);
    const size_t found = head_.find("\r\n\r\n", before < 3 ? 0 : before - 3);
    if (found == std::string::npos) {
      if (head_.size() > kHeadLimit) broken("endless head");
      return false;
    }
    parse_head(std::string_view(head_).substr(0, found + 2));
    bytes.remove_prefix(found + 4 - before);
  }
  head_.clear();
  return error_.empty();
}

void AnswerReader::parse_head(std::string_view head) {
  const auto status =
      head.starts_with("HTTP/1.1 ") ? number_at<int>(head.substr(9, 3)) : std::nullopt;
  const auto length = header(head, "content-length");
  const auto number = length ? number_at<uint64_t>(*length) : std::nullopt;
  if (!status || *status < 200) return broken("no status line");
  const bool bodiless = request_->only_length || *status == 204 || *status == 304;
  const bool chunked = !bodiless && !number && header(head, "transfer-encoding") == "chunked";
  if (!number && !bodiless && !chunked) return broken("no Content-Length");
  status_ = *status;
  length_ = number.value_or(0);
  left_ = bodiless ? 0 : length_;
  place_ = chunked ? Place::kChunkSize : Place::kBody;
  close_ = header(head, "connection") == "close";
  etag_ = trim(header(head, "etag").value_or(""), "\"");
  encrypted_ = request_->encrypted && header(head, "x-amz-server-side-encryption") == "AES256";
}

// RFC 9112, section 7.1. Leaves in `bytes` what comes after the end.
void AnswerReader::take_chunks(std::string_view& bytes) {
  while (!bytes.empty() && place_ != Place::kEnd) {
    if (place_ == Place::kChunk) {
      take_body(bytes);
      if (left_ == 0) place_ = Place::kChunkEnd;
      continue;
    }
    const size_t end = bytes.find('\n');
    head_.append(bytes.substr(0, end));
    bytes.remove_prefix(end == std::string_view::npos ? bytes.size() : end + 1);
    if (head_.size() > kHeadLimit) return broken("bad chunk");
    if (end == std::string_view::npos) return;
    take_chunk_line();
    head_.clear();
  }
}

void AnswerReader::take_chunk_line() {
  const std::string_view line = trim(head_, "\r");
  if (place_ == Place::kTrailer) {
    if (line.empty()) place_ = Place::kEnd;
  } else if (place_ == Place::kChunkEnd) {
    if (!line.empty()) return broken("bad chunk");
    place_ = Place::kChunkSize;
  } else {
    const std::optional<uint64_t> size = parse_unsigned(line.substr(0, line.find(';')), 16);
    if (!size) return broken("bad chunk");
    left_ = *size;
    place_ = left_ > 0 ? Place::kChunk : Place::kTrailer;
  }
}

// Leaves in `rest` what comes after the body or the chunk.
void AnswerReader::take_body(std::string_view& rest) {
  const std::string_view bytes = rest.substr(0, left_);
  rest.remove_prefix(bytes.size());
  left_ -= bytes.size();
  const bool compared =
      status_ == request_->status && request_->mark.empty() && !request_->any_body;
  if (compared && equal_) {
    const std::string_view wanted = request_->expected;
    equal_ = got_ <= wanted.size() && wanted.substr(got_, bytes.size()) == bytes;
  } else if (!compared) {
    text_.append(bytes);
  }
  got_ += bytes.size();
}

void AnswerReader::broken(std::string_view what) {
  error_ = fmt::format("answer: {}", what);
  close_ = true;
  place_ = Place::kEnd;
}

void AnswerReader::judge() {
  if (!error_.empty()) return;
  if (status_ != request_->status) {
    const std::string_view xml = text_between(text_, "<Code>", "</Code>");
    error_ = fmt::format("{} {}", status_,
                         xml.empty() ? text_between(text_, R"("error":")", "\"") : xml);
  } else if (request_->encrypted && !encrypted_) {
    error_ = "answer: not encrypted";
  } else if (!request_->etag.empty() && etag_ != request_->etag) {
    error_ = "answer: wrong ETag";
  } else if (request_->only_length) {
    if (length_ != request_->expected.size()) error_ = "answer: wrong length";
  } else if (!request_->mark.empty()) {
    const size_t marks = count(text_, request_->mark);
    if (marks != request_->marks) {
      error_ =
          fmt::format("answer: {} times {} instead of {}", marks, request_->mark, request_->marks);
    }
  } else if (!request_->any_body && (!equal_ || got_ != request_->expected.size())) {
    error_ = got_ == request_->expected.size() ? "answer: wrong bytes" : "answer: wrong length";
  }
}

}  // namespace drumlin::bench
