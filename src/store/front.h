// Requests of a front for itself, and not for a caller: what all fronts of a node share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/time.h"
#include "store/call.h"

namespace drumlin::store {

// GetUsers is such a request, too: without the table there is no caller. Nothing is authorized.
inline Call for_front(Instant deadline) {
  return {deadline, {auth::Principal(), "drumlin:Serve"}};
}

// Memory for bodies and listings, of the user's share and of the whole: waits until there is as
// much. kTimeout; kInvalidArgument: it is more than a share.
struct TakeMemory {
  using Answer = Done;
  uint64_t user = 0;
  size_t bytes = 0;
};
// A notice.
struct ReturnMemory {
  uint64_t user = 0;
  size_t bytes = 0;
};

// An item of a bucket's configuration, without a check of the caller's rights: fronts obey some of them before they know
// who asks. kNotFound: no such bucket.
struct BucketItem {
  std::string value;  // empty: it is not set
};
struct GetBucketItem {
  using Answer = BucketItem;
  std::string bucket;
  std::string item;
  bool now = false;  // as it is now; else as this node remembers it
};

// The time that the clocks of the cluster agree on. Does not yield.
struct GetTime {
  using Answer = WallTime;
};

}  // namespace drumlin::store
