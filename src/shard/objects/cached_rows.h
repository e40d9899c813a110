// The rows of a shard that are worth a cache (kv/rocksdb/row_cache.h).
#pragma once

#include <string_view>

#include "shard/keys.h"

namespace drumlin::shard {

// Objects, and the rows of transactions: see keys.h. Entries read them before they write them. Only
// their own shard uses them, and it does not read while it writes.
inline bool is_read_before_written(std::string_view key) {
  if (key.size() <= Keys::kPrefixBytes) return false;
  const char of_class = key[Keys::kPrefixBytes];
  return of_class == 0x20 || (of_class >= 0x06 && of_class <= 0x08);
}

}  // namespace drumlin::shard
