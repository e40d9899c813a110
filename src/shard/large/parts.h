// Which large bodies an object consists of (types.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/large/types.h"

namespace drumlin::shard {

// The body's own parts, without those of ObjectParts::previous; none for an inline body. `sealed`:
// the object is encrypted. kCorrupt: the row that describes the body is missing.
Result<ObjectParts> list_of(const kv::View& view, const Keys& keys, const BodyId& id, bool sealed);

// The shortcut of a list that follows `former`, if it gets one: it joins two equally long steps,
// which gives lengths of 2^n - 1 (Myers, "An applicative random-access stack", 1983). Reads one
// row.
Result<std::optional<ObjectParts::Shortcut>> shortcut_after(const kv::View& view, const Keys& keys,
                                                            const ObjectParts& former);

// All parts in order. The same otherwise.
Result<std::vector<ObjectPart>> parts_of(const kv::View& view, const Keys& keys, const BodyId& id,
                                         bool sealed);

// Adds to an answer to GetObject the parts that hold [first, first + count) of a large object. One
// part without a body stands for all earlier ones: there may be 10,000, and few readers need all. A
// reader of the whole object gets all parts, including empty ones, with their checksums.
Result<std::string> with_parts(const kv::View& view, const Keys& keys, std::string_view answer,
                               uint64_t first, uint64_t count);

}  // namespace drumlin::shard
