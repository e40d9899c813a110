// Maps damaged bodies to their objects, for operators.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/keys.h"

namespace drumlin::shard {

// Identifies a body in the kv (keys.h).
struct BodyName {
  uint64_t index = 0;
  bool large = false;
  uint32_t ordinal = 0;  // of a small body, because one entry can bring several
  auto operator<=>(const BodyName&) const = default;
  // The body that a row belongs to. nullopt: the row is not a piece of a body.
  static std::optional<BodyName> of_row(std::string_view key);
};

// The owner of each body that has one, such as "bucket/key" or "bucket/key, an upload that has not
// ended". A pack has the owners of all its members. Reads every object of the shard, so call it
// rarely. Blocks for the disk. kCorrupt, kIo.
using BodyOwners = std::multimap<BodyName, std::string>;
Result<BodyOwners> owners_of(const kv::View& view, const Keys& keys,
                             const std::set<BodyName>& bodies);

}  // namespace drumlin::shard
