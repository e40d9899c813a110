#include "store/version_id.h"

#include <fmt/format.h>

#include "base/text/text.h"

namespace drumlin::store {
namespace {

constexpr std::string_view kNull = "null";
constexpr size_t kDigits = 16;
constexpr char kFirst = 'v';  // minio-js would parse an all-digit id as a number

// Multiplying by an odd number and folding the upper half into the lower can both be undone.
constexpr uint64_t kFactor = 0x9e3779b97f4a7c15;
constexpr uint64_t inverse_of(uint64_t odd) {
  uint64_t out = odd;
  for (int bits = 3; bits < 64; bits *= 2)
    out *= 2 - odd * out;
  return out;
}
constexpr uint64_t fold(uint64_t x) {
  return x ^ (x >> 32);
}
constexpr uint64_t scatter(uint64_t id) {
  return fold(fold(id * kFactor) * kFactor);
}
constexpr uint64_t gather(uint64_t x) {
  return fold(fold(x) * inverse_of(kFactor)) * inverse_of(kFactor);
}
static_assert(gather(scatter(1)) == 1 && gather(scatter(UINT64_MAX)) == UINT64_MAX);

}  // namespace

std::string version_text(uint64_t id) {
  return id == 0 ? std::string(kNull) : fmt::format("{}{:016x}", kFirst, scatter(id));
}

std::string version_text(uint64_t id, std::string_view source_id) {
  return source_id.empty() ? version_text(id) : std::string(source_id);
}

std::optional<uint64_t> parse_version(std::string_view text) {
  if (text == kNull) return 0;
  if (text.size() != 1 + kDigits || text.front() != kFirst) return std::nullopt;
  const auto scattered = parse_unsigned(text.substr(1), 16);
  if (!scattered) return std::nullopt;
  const uint64_t id = gather(*scattered);
  return id == 0 ? std::nullopt : std::optional(id);
}

}  // namespace drumlin::store
