// The context of every request to the store, and the empty answer.
#pragma once

#include <string_view>

#include "auth/access.h"
#include "base/status.h"
#include "base/time.h"
#include "shard/types.h"

namespace drumlin::store {

// The caller, the requested action and the deadline.
struct Call {
  Instant deadline;
  auth::Access access;
  // A standby stores here which moment of its primary the answer shows. May be null.
  WallTime* as_of = nullptr;

  // Pass the record that the operation then uses: a deleted bucket may have been recreated by
  // another user. `rules`: those of the record; nullptr: it has none.
  Status may_use(const shard::BucketRecord& bucket, const auth::BucketRules* rules,
                 std::string_view key = {}, const auth::ObjectRules* object = nullptr) const {
    return auth::authorize(access, {bucket.name, bucket.owner, key, rules, object});
  }
};

inline constexpr std::string_view kAsOfHeader = "x-drumlin-as-of";

struct Done {};

}  // namespace drumlin::store
