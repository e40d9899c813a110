// Where the cluster stores its own key for encryption (router/objects/encryptor.h). The objects of
// all shards depend on this one value, so it must outlive the loss of its shard.
#pragma once

#include <cstdint>
#include <string_view>

#include "shard/placement.h"

namespace drumlin::shard {

inline constexpr std::string_view kOwnKeyBucket = "~.keys";  // it has one partition
inline constexpr std::string_view kOwnKeyName = "cluster";

inline uint32_t shard_of_own_key(uint32_t shards) {
  return shard_of_partition(kOwnKeyBucket, 0, shards);
}

}  // namespace drumlin::shard
