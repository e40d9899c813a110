// A page of a namespace's keys as JSON, for lists and for ranges in transactions. Internal to the
// room.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>

#include "store/objects.h"

namespace drumlin::api {

inline constexpr uint64_t kPageKeys = 1000;
// For each kPageKeys: a page with values ends after the value that exceeds this total.
inline constexpr uint64_t kPageValueBytes = 1 << 20;

// A key, or {"prefix": P}.
boost::json::object entry_json(const shard::ListedKey& item, bool with_value,
                               const boost::json::storage_ptr& memory = {});
// The answer to `list`: "keys", "prefixes", "truncated", "next" and "digest".
boost::json::object page_json(const store::ListObjects& list, const store::Listing& page,
                              const boost::json::storage_ptr& memory = {});

}  // namespace drumlin::api
