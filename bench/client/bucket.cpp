#include "bench/client/bucket.h"

#include <fmt/format.h>

#include "base/text/text.h"

namespace drumlin::bench {

std::string object_name(size_t number) {
  return fmt::format("key-{:08}", number);
}

std::optional<size_t> number_of_object(std::string_view name) {
  if (name.size() != 12 || !name.starts_with("key-")) return std::nullopt;
  return parse_unsigned(name.substr(4));
}

Prepared Bucket::create() {
  Prepared out = maker_.make("PUT", path_);
  out.any_body = true;
  return out;
}

Prepared Bucket::put(size_t number, const Body& body) {
  return maker_.make(
      {.method = "PUT", .target = target(number), .body = &body, .encrypt = encrypted_});
}

Prepared Bucket::read(const S3Call& call, std::string_view expected) {
  Prepared out = maker_.make(call);
  out.expected = expected;
  out.encrypted = encrypted_;
  return out;
}

Prepared Bucket::get(size_t number, std::string_view stored) {
  return read({.method = "GET", .target = target(number)}, stored);
}

Prepared Bucket::head(size_t number, std::string_view stored) {
  Prepared out = read({.method = "HEAD", .target = target(number)}, stored);
  out.only_length = true;
  return out;
}

Prepared Bucket::get_range(size_t number, std::string_view stored, size_t offset, size_t size) {
  const std::string range = fmt::format("bytes={}-{}", offset, offset + size - 1);
  Prepared out = read({.method = "GET", .target = target(number), .range = range},
                      stored.substr(offset, size));
  out.status = 206;
  return out;
}

Prepared Bucket::remove(size_t number) {
  Prepared out = maker_.make("DELETE", target(number));
  out.status = 204;
  return out;
}

Prepared Bucket::list(size_t first) {
  std::string query = fmt::format("?list-type=2&max-keys={}", kListedKeys);
  if (first > 0) query += "&start-after=" + object_name(first - 1);
  return maker_.make("GET", path_ + query);
}

}  // namespace drumlin::bench
