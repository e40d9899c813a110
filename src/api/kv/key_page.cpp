#include "api/kv/key_page.h"

#include <boost/json/value.hpp>
#include <utility>

#include "api/kv/operation_json.h"
#include "base/text/utc.h"
#include "store/ranges.h"

namespace drumlin::api {

boost::json::object entry_json(const shard::ListedKey& item, bool with_value,
                               const boost::json::storage_ptr& memory) {
  constexpr size_t kFields = 6;
  boost::json::object out(kFields, memory);
  out.emplace(item.common_prefix ? "prefix" : "key", item.key);
  if (item.common_prefix) return out;
  out.emplace("version", item.version);
  out.emplace("created", shard::created_of(item));
  out.emplace("size", item.size);
  out.emplace("modified", rfc3339(item.modified));
  if (with_value) put_value_into(item.value, out);
  return out;
}

boost::json::object page_json(const store::ListObjects& list, const store::Listing& page,
                              const boost::json::storage_ptr& memory) {
  boost::json::array keys(memory);
  boost::json::array prefixes(memory);
  keys.reserve(page.items.size());
  for (const shard::ListedKey& item : page.items) {
    if (item.common_prefix) {
      prefixes.emplace_back(item.key);
    } else {
      keys.push_back(entry_json(item, list.value_bytes != 0, memory));
    }
  }
  boost::json::object out(memory);
  out["keys"] = std::move(keys);
  if (!list.delimiter.empty()) out["prefixes"] = std::move(prefixes);
  out["truncated"] = page.truncated;
  if (page.truncated) out["next"] = page.items.back().key;
  out["digest"] = store::digest_of(page);
  return out;
}

}  // namespace drumlin::api
