// Following the changes of a bucket or namespace: shard/feed/types.h says what they are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "feed/position.h"
#include "feed/window.h"
#include "store/call.h"

namespace drumlin::store {

struct Changes {
  // Changes of one key come in the order in which they happened. Those of one entry or
  // transaction are together: see feed/merge.h.
  std::vector<feed::Change> changes;
  feed::Position position;  // for the next request
  // The changes after the requested position are no longer kept, so the caller has missed some.
  // `position` is the current one.
  bool gap = false;
  uint64_t owner = 0;  // of the bucket
};

// The changes after a position, the oldest first. Without a position the answer has no changes,
// only the current position, which precedes all later writes. From the first request on the cluster
// keeps the changes of this bucket, as long as some client keeps asking. kNotFound: the bucket is
// deleted, and all of its changes have been delivered. kUnsupported: not all nodes support change
// feeds.
struct ReadChanges {
  using Answer = Changes;
  std::string bucket;
  std::string prefix;  // of keys
  std::optional<feed::Position> after;
  size_t limit = 1000;
  Duration wait{};  // for the first change
  // The answer also ends once the objects of its changes have this size together.
  uint64_t max_object_bytes = UINT64_MAX;
};

}  // namespace drumlin::store
