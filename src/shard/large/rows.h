// Reads the rows of large bodies (types.h), for the replica that stores their chunks.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/large/types.h"

namespace drumlin::shard {

enum class BodyFate : uint8_t { kCopied, kCoded, kDeleted };
// REQUIRES: the entry that began the body is applied.
Result<BodyFate> fate_of_body(const kv::View& view, const Keys& keys, uint64_t number);
// Whether replicas must keep the body's chunks: it is a draft, or belongs to an object or a part
// and is not coded. Once false for a body whose entry is applied, it stays so.
Result<bool> needs_copies(const kv::View& view, const Keys& keys, uint64_t number);
// Nothing: no object or part has the body.
Result<std::optional<LargeBody>> read_large_body(const kv::View& view, const Keys& keys,
                                                 uint64_t number);
// Drafts, and uploads whose bucket is deleted.
Result<Leftovers> leftovers(const kv::View& view, const Keys& keys);

// The value of a row of Keys::large_bodies().
std::string encode(const LargeBody& body);
Result<LargeBody> decode_large_body(std::string_view value);
// The large body that the row describes, if it is such a row. `key`: without shard and generation.
Result<std::optional<LargeBody>> large_body_in_row(std::string_view key, std::string_view value);

}  // namespace drumlin::shard
