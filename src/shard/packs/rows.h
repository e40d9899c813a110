// Reads the rows of packs (types.h). All calls fail with kWouldBlock, kCorrupt or kIo.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/packs/totals.h"
#include "shard/packs/types.h"

namespace drumlin::shard {

// The default if the shard has never packed.
Result<Packing> read_packing(const kv::View& view, const Keys& keys);
Result<std::optional<WaitingBody>> read_waiting(const kv::View& view, const Keys& keys,
                                                const InlineId& id);
Result<std::optional<PackMember>> read_member(const kv::View& view, const Keys& keys,
                                              const InlineId& id);

struct PlacedBody {
  InlineId id;
  PackMember place;
};
// The bodies of its contents whose rows point to the pack, by offset. Nothing: it has no contents.
Result<std::optional<std::vector<PlacedBody>>> members_of(const kv::View& view, const Keys& keys,
                                                          uint64_t pack);

// What the rows add up to. Reads all of them.
Result<PackTotals> count_packs(const kv::View& view, const Keys& keys);
// The first violation of the second invariant or of a count, or an empty string. Reads every object
// of a shard that packs, in constant memory.
Result<std::string> check_packs(const kv::View& view, const Keys& keys);

}  // namespace drumlin::shard
