#include "bench/client/inventory.h"

#include <fmt/format.h>

#include <fstream>

#include "bench/client/answer.h"
#include "bench/client/bucket.h"

namespace drumlin::bench {
namespace {

constexpr size_t kWindows = 4 << 20;

}  // namespace

Inventory::Inventory(size_t objects, size_t body_bytes)
    : objects_(objects),
      body_bytes_(body_bytes),
      pool_(random_bytes(kWindows + body_bytes, body_bytes)),
      states_(first_name(objects), static_cast<char>(kAbsent)) {}

std::string Inventory::heading() const {
  return fmt::format("{} objects of {} bytes", objects_, body_bytes_);
}

Status Inventory::load(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string line;
  if (!std::getline(file, line)) return {Code::kNotFound, "cannot read " + path};
  if (line != heading() || !file.read(states_.data(), std::ssize(states_))) {
    return {Code::kInvalidArgument, fmt::format("{} is not the state of {}", path, heading())};
  }
  return {};
}

Status Inventory::save(const std::string& path) const {
  std::ofstream file(path, std::ios::binary);
  file << heading() << '\n' << states_;
  file.close();
  return file ? Status() : Status(Code::kIo, "cannot write " + path);
}

std::string_view Inventory::body(size_t name, uint8_t generation) const {
  const uint64_t window = xxh3(object_name(name), generation) % kWindows;
  return std::string_view(pool_).substr(window, body_bytes_);
}

std::string Inventory::check_page(size_t first, std::string_view page) const {
  size_t next = first;
  const auto skips_one = [&](size_t end) {
    while (next < end && !present(next))
      ++next;
    return next < end;
  };
  size_t listed = 0;
  for (std::string_view key; !(key = text_between(page, "<Key>", "</Key>")).empty(); ++listed) {
    page.remove_prefix(static_cast<size_t>(key.data() - page.data()));
    const std::optional<size_t> name = number_of_object(key);
    if (!name || *name < next || *name >= names() || state(*name) == kAbsent) {
      return "answer: a key that should not be listed";
    }
    if (skips_one(*name)) return "answer: a key is not listed";
    ++next;
  }
  if (listed > kListedKeys) return "answer: too many keys";
  return listed < kListedKeys && skips_one(names()) ? "answer: a key is not listed" : "";
}

}  // namespace drumlin::bench
