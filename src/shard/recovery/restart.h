// The restart of a shard that has lost its majority for good: one replica's state, or an empty one,
// becomes the state after an entry far beyond the end of the lost log. Pure.
//
// Bodies, uploads and buckets are numbered by log indexes. Because of the gap, no number of the
// lost history is used again, and every other replica takes the new state as a snapshot.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/recovery/catalogue.h"

namespace drumlin::shard {

struct Restart {
  uint64_t term = 0;
  uint64_t index = 0;
  std::string members;  // an encoded raft::Membership
  // The buckets with a partition in the shard. Those without a current row get one.
  std::vector<BucketRecord> buckets = {};
  std::optional<Catalogue> catalogue = {};  // for shard 0: replaces the one that it has
  std::string own_key = {};                 // for the shard of own_key.h: stored unless it has one
  void fields(auto& a) {
    a(term, index, members, buckets, catalogue);
    a.added(1, own_key);
  }
};
std::string encode(const Restart& restart);
Result<Restart> decode_restart(std::string_view bytes);  // kCorrupt, kUnsupported

// Fills `batch` with the changes. The shard then has at least level kCatalogueRecovery, and must be
// loaded again. Blocks for the disk. kCorrupt, kIo. REQUIRES: `index` is beyond the applied one.
Status restart_shard(const kv::View& view, const Keys& keys, const Restart& restart,
                     kv::Batch& batch);

}  // namespace drumlin::shard
