// The rows of a shard that are worth a cache (kv/rocksdb/row_cache.h).
#pragma once

#include <string_view>

#include "bodies/keys/piece_key.h"
#include "shard/keys.h"

namespace drumlin::shard {

// Objects and the rows of transactions, which entries read before they write them (see keys.h); and
// the first piece of an inline body, which is the only one of a small body.
inline bool is_worth_caching(std::string_view key) {
  if (key.size() <= Keys::kPrefixBytes) return false;
  if (bodies::PieceKey::is_piece(key)) {
    const auto piece = bodies::PieceKey::decode(key);
    return piece && piece->piece == 0 && piece->body.generation != bodies::BodyKey::kChunks;
  }
  const char of_class = key[Keys::kPrefixBytes];
  return of_class == 0x20 || (of_class >= 0x06 && of_class <= 0x08);
}

}  // namespace drumlin::shard
