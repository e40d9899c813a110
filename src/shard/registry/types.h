// The registry of the cluster's nodes (placement/registry.h) is one row of shard 0. To the shard it
// is bytes with a version, replaced by compare-and-set.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include "base/status.h"
#include "shard/features.h"
#include "shard/types.h"

namespace drumlin::shard {

struct StoredRegistry {
  uint64_t version = 0;  // 0: no registry is stored yet
  std::string bytes;
  void fields(auto& a) { a(version, bytes); }
};

// kAborted: the stored version is not `expected`.
struct PutRegistry {
  // Counts as taking no space, because a full cluster must be able to grow.
  static constexpr CommandTraits kTraits{"PutRegistry",   kMembership,        Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t expected = 0;
  StoredRegistry next;
  void fields(auto& a) { a(expected, next); }
};

// Query. The answer has no bytes unless its version is above `known`.
struct GetRegistry {
  uint64_t known = 0;
  void fields(auto& a) { a(known); }
};
Result<StoredRegistry> decode_stored_registry(std::string_view bytes);

}  // namespace drumlin::shard
