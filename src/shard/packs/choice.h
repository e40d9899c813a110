// Chooses what goes into the next pack (types.h). All calls block for the disk, and fail with
// kCorrupt or kIo.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/packs/limits.h"
#include "shard/packs/types.h"

namespace drumlin::shard {

struct ChosenBodies {
  std::vector<PackedBody> bodies;  // without their CRCs
  uint64_t bytes = 0;
  bool is_full = false;  // no further body fits
};
// The oldest waiting bodies of the entries up to `aged`. Bodies of one time tend to be deleted
// together, so they share a pack.
Result<ChosenBodies> choose_waiting(const kv::View& view, const Keys& keys,
                                    const PackLimits& limits, uint64_t aged,
                                    const std::set<InlineId>& skipped);

struct SourceRules {
  PackLimits limits;
  Packing packing;
  uint64_t aged = 0;  // waste and small packs of later entries wait, since more may follow
  std::set<uint64_t> lost = {};  // packs whose bytes no node has intact
  std::set<uint64_t> skipped = {};
  bool needs_room = false;  // the copy must fit into a reserve: one source, and no merges
};
struct ChosenSources {
  std::vector<uint64_t> unused;  // some of the packs without members
  std::vector<uint64_t> sources;
  bool is_requested = false;  // the operator waits for some pack, which need not be among them
};
// The sources are, in this order of preference: one lost pack, whose readable bodies are worth
// saving; packs with too much waste, the worst first; or small packs that fill one together.
Result<ChosenSources> choose_sources(const kv::View& view, const Keys& keys,
                                     const SourceRules& rules);

}  // namespace drumlin::shard
