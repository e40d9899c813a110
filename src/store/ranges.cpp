#include "store/ranges.h"

#include <fmt/format.h>

#include <utility>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "shard/codec.h"

namespace drumlin::store {

constexpr bool is_valid(RangeResult::State state) {
  return state <= RangeResult::State::kFails;
}

namespace {

struct StoredRanges {
  std::vector<RangeResult> each;
  void fields(auto& a) { a(each); }
};

}  // namespace

std::string encode(const std::vector<RangeResult>& results) {
  return results.empty() ? std::string() : encode_value(StoredRanges{results});
}

Result<std::vector<RangeResult>> decode_range_results(std::string_view bytes) {
  if (bytes.empty()) return std::vector<RangeResult>();
  Arena texts;
  DRUMLIN_ASSIGN(auto stored, decode_value<StoredRanges>(texts.copy(bytes), "results of ranges"));
  for (RangeResult& each : stored.each)
    each.page.texts.share(texts);
  return std::move(stored.each);
}

// Clients keep digests across upgrades, so the bytes must not change.
std::string digest_of(const Listing& page) {
  std::string bytes;
  Writer writer(bytes);
  writer.u8(page.truncated ? 1 : 0);
  for (const shard::ListedKey& item : page.items) {
    writer.bytes(item.key);
    writer.u64(item.version);
  }
  return fmt::format("{}-{:016x}", page.items.size(), xxh3(bytes));
}

std::optional<size_t> items_of_digest(std::string_view digest) {
  const auto [count, hash] = cut(digest, '-');
  const uint64_t items = parse_unsigned(count).value_or(UINT64_MAX);
  const bool is_hash =
      hash.size() == 16 && hash.find_first_not_of("0123456789abcdef") == std::string_view::npos;
  return is_hash && items <= kMaxRangeKeys ? std::optional<size_t>(items) : std::nullopt;
}

shard::ListPartition query_of(const ListObjects& list) {
  shard::ListPartition out;
  out.prefix = list.prefix;
  out.delimiter = list.delimiter;
  out.after = list.after;
  out.after_is_prefix = list.after_is_prefix;
  out.versions = list.versions;
  out.search = list.search;
  out.before = list.before;
  out.descending = list.descending;
  out.locked = list.locked;
  out.restores = list.restores;
  return out;
}

}  // namespace drumlin::store
