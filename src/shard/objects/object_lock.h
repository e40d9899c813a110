// Object lock: protects a version from deletion. Internal to the room.
#pragma once

#include "base/time.h"
#include "shard/types.h"

namespace drumlin::shard {

// Whether the version may be deleted at this date. `bypasses`: the caller may bypass governance.
bool may_delete(const ObjectLock& lock, WallTime date, bool bypasses);

// Whether `now` may replace `before`. A retention that has not ended can only be extended. Callers
// who may bypass governance can also shorten or remove a retention of that mode.
bool may_replace(const ObjectLock& before, const ObjectLock& now, WallTime date, bool bypasses);

// Whether the mode may change. COMPLIANCE cannot be undone, so changing GOVERNANCE to it needs a
// bypass.
bool may_change_mode(const ObjectLock& before, const ObjectLock& now, WallTime date, bool bypasses);

// When the default retention of a version from that date ends. A 29 February that the last year
// lacks becomes 1 March.
WallTime retained_until(const Retention& retention, WallTime date);

// What a bucket row stores of it in a shard of that feature level.
Retention retention_at_level(const Retention& retention, uint32_t level);

}  // namespace drumlin::shard
