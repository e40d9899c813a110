// Bucket: makes the requests for the numbered objects of one bucket.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "bench/client/request.h"

namespace drumlin::bench {

inline constexpr size_t kListedKeys = 1000;       // of one page
inline constexpr size_t kMaxNames = 100'000'000;  // below it, names sort as their numbers do

std::string object_name(size_t number);
std::optional<size_t> number_of_object(std::string_view name);

class Bucket {
 public:
  // `encrypted`: objects are written with encryption at rest, and answers must confirm it.
  Bucket(RequestMaker maker, const std::string& name, bool encrypted)
      : maker_(std::move(maker)), path_("/" + name), encrypted_(encrypted) {}

  RequestMaker& maker() { return maker_; }
  bool encrypted() const { return encrypted_; }
  std::string target(size_t number) const { return path_ + "/" + object_name(number); }

  Prepared create();
  Prepared put(size_t number, const Body& body);
  // `stored` is what the object has, and must outlive the answer.
  Prepared get(size_t number, std::string_view stored);
  Prepared head(size_t number, std::string_view stored);
  Prepared get_range(size_t number, std::string_view stored, size_t offset, size_t size);
  Prepared remove(size_t number);
  // A page from `first` on. The caller says what it must have.
  Prepared list(size_t first);

 private:
  Prepared read(const S3Call& call, std::string_view expected);

  RequestMaker maker_;
  std::string path_;
  bool encrypted_;
};

}  // namespace drumlin::bench
