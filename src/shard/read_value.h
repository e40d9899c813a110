// Reading a value of ours from the kv. Internal to the room.
#pragma once

#include <optional>
#include <string>

#include "base/codec.h"
#include "kv/api/kv.h"
#include "shard/codec.h"
#include "shard/keys.h"

namespace drumlin::shard {

// `what`: for the message of kCorrupt and kUnsupported.
template <typename T>
Result<std::optional<T>> read_value(const kv::View& view, const std::string& key,
                                    const char* what) {
  DRUMLIN_ASSIGN(const auto bytes, view.get(key));
  if (!bytes) return std::optional<T>();
  Result<T> value = decode_value<T>(*bytes, what);
  if (!value.ok()) return value.status();
  return std::optional<T>(std::move(*value));
}

// Calls visit(key, value) for all rows that begin with `rows`: a Reader of the key behind that, and
// the decoded value. Ends with the first error.
template <typename T, typename Visit>
Status each_row(const kv::View& view, const std::string& rows, Visit&& visit) {
  const auto cursor = view.cursor(rows, Keys::after_prefix(rows));
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(const T value, decode_value<T>(cursor->value(), "row"));
    DRUMLIN_TRY(visit(Reader(cursor->key().substr(rows.size())), value));
  }
  return cursor->status();
}

}  // namespace drumlin::shard
