// A page of a namespace's keys as JSON, for lists and for ranges in transactions. The text is
// written directly, because a document would copy each value twice more. Internal to the room.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "store/objects.h"

namespace drumlin::api {

inline constexpr uint64_t kPageKeys = 1000;
// For each kPageKeys: a page with values ends after the value that exceeds this total.
inline constexpr uint64_t kPageValueBytes = 1 << 20;

// Appends a key, or {"prefix": P}.
void append_entry(const shard::ListedKey& item, bool with_value, std::string& out);
// The answer to `list`: "keys", "prefixes", "truncated", "next", "digest", and "cursor" if there is
// one.
std::string page_json(const store::ListObjects& list, const store::Listing& page,
                      std::string_view cursor = {});

}  // namespace drumlin::api
