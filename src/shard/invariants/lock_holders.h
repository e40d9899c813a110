// Verifies that a lock is held as long as any of its holders is prepared. The holders are read
// from the rows, without the counting in Locks; Locks is only asked what it refuses. For checkers
// and tests.
#pragma once

#include <string>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/txn/locks.h"

namespace drumlin::shard {

// Returns the first violation, or an empty string. kCorrupt, kIo.
Result<std::string> check_lock_holders(const kv::View& view, const Keys& keys, const Locks& locks);

}  // namespace drumlin::shard
