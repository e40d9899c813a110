// Ranges of keys in transactions (transactions.h), and the digests by which a transaction depends
// on an earlier list.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "shard/query.h"
#include "store/objects.h"

namespace drumlin::store {

// Of a consistent page, and of the ranges that one transaction deletes.
inline constexpr size_t kMaxRangeKeys = 10'000;

struct RangeOperation {
  enum class Kind : uint8_t { kRead, kAbsent, kPresent, kDigest, kDelete };
  Kind kind = Kind::kRead;
  ListObjects list;         // of a namespace; its limit counts only for kRead
  std::string digest = {};  // kDigest: the list must give a page with this digest_of()
};

struct RangeResult {
  // kUnread: the transaction was refused before its ranges were read.
  enum class State : uint8_t { kUnread, kHolds, kFails };
  State state = State::kUnread;
  Listing page = {};     // kRead
  uint64_t deleted = 0;  // kDelete: the number of keys
  void fields(auto& a) { a(state, deleted, page.truncated, page.items); }
};
// For the answer under a transaction's name. Of pages it keeps the items and `truncated`.
std::string encode(const std::vector<RangeResult>& results);
Result<std::vector<RangeResult>> decode_range_results(std::string_view bytes);

// Equal for pages with the same keys and versions that are both truncated, or both not.
std::string digest_of(const Listing& page);
// The number of items of the page that has this digest. nullopt: the text is no digest.
std::optional<size_t> items_of_digest(std::string_view digest);

// The query for each partition, without the fields of the bucket and the limits.
shard::ListPartition query_of(const ListObjects& list);

}  // namespace drumlin::store
