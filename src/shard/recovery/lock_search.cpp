#include "shard/recovery/lock_search.h"

#include <algorithm>
#include <string_view>

#include "shard/objects/versions.h"

namespace drumlin::shard {
namespace {

bool row_has_lock(std::string_view value, bool is_kept) {
  KeptVersion version;
  const Status read = is_kept ? decode_into(value, "version", version)
                              : decode_into(value, "object record", version.object);
  return read.ok() && version.object.attributes.lock != ObjectLock();
}

// Searches the last open bucket. False: `rows_left` has run out before its end.
bool search_bucket(const kv::View& view, const Keys& keys, LockSearch& search, size_t& rows_left) {
  const uint64_t bucket = search.open.back();
  for (const bool is_kept : {false, true}) {  // in the order of their rows
    const std::string rows = is_kept ? keys.versions(bucket) : keys.objects(bucket);
    const std::string first = std::max(rows, keys.all() + search.next_row);
    const std::string end = Keys::after_prefix(rows);
    if (first >= end) continue;
    for (const auto cursor = view.cursor(first, end); cursor->valid(); cursor->next()) {
      if (rows_left == 0) {
        search.next_row = cursor->key().substr(Keys::kPrefixBytes);
        return false;
      }
      --rows_left;
      if (!row_has_lock(cursor->value(), is_kept)) continue;
      search.locked.push_back(bucket);
      return true;
    }
  }
  return true;
}

}  // namespace

LockSearch search_locks(const kv::View& view, const Keys& keys, LockSearch search,
                        size_t max_rows) {
  while (!search.open.empty() && search_bucket(view, keys, search, max_rows)) {
    search.open.pop_back();
    search.next_row.clear();
  }
  return search;
}

}  // namespace drumlin::shard
