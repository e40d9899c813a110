// Finds the inline bodies of a shard through the rows that own them. All calls block for the disk,
// and fail with kCorrupt or kIo.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/packs/types.h"

namespace drumlin::shard {

// A body that is not empty.
struct OwnedInline {
  InlineId id;
  uint64_t size = 0;
  uint64_t incarnation = 0;  // of its bucket
};

// In constant memory.
Status each_inline_body(const kv::View& view, const Keys& keys,
                        const std::function<Status(const OwnedInline&)>& visit);

struct InlinePage {
  std::vector<OwnedInline> bodies;  // without the values of namespaces
  std::string last;                 // `after` of the next page; empty after the last page
};
// Reads up to `rows` owners. A body usually passes from one owner to a later one in this order:
// prepared write, staged item, object, older version, held body.
Result<InlinePage> read_inline_page(const kv::View& view, const Keys& keys, std::string_view after,
                                    uint32_t rows);

}  // namespace drumlin::shard
