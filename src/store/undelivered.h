// The dead-letter queue: what webhooks and consumer groups have set aside, as JSON values in an
// internal namespace. A key is BUCKET/WEBHOOK/ID or BUCKET/group:GROUP/ID.
#pragma once

#include <cstdint>
#include <string>

#include "store/store.h"

namespace drumlin::store {

inline constexpr char kUndelivered[] = "~.undelivered";
inline constexpr size_t kUndeliveredPage = 100;
// After this time a request handles no further entry of its page.
inline constexpr Duration kUndeliveredPageTime = 1s;

// Names a change among those of all buckets, at both sites. The ids of a partition ascend.
std::string change_id(const shard::BucketRecord& bucket, const Delivery& of,
                      const shard::Event& event);
// What the ids of this bucket begin with, and those of an earlier bucket of its name do not.
std::string change_id_prefix(const shard::BucketRecord& bucket);

// Stores the entry for 14 days. `call` is root's. Yields.
Status keep_undelivered(Store& store, const std::string& key, std::string entry, const Call& call);

}  // namespace drumlin::store
