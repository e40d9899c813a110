// Requests that a front makes for itself, not for a client: for state that all fronts of a node
// share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/time.h"
#include "store/call.h"

namespace drumlin::store {

// Also for GetUsers, which is needed to identify the client. These requests are not authorized.
inline Call for_front(Instant deadline) {
  return {deadline, {auth::Principal(), "drumlin:Serve"}};
}

// Reserves memory for bodies and listings, from the user's share and from the total, and waits
// until it is available. kTimeout; kInvalidArgument: it exceeds a share.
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

// An item of a bucket's configuration, without an access check: fronts need some items before they
// know the client. kNotFound: no such bucket.
struct BucketItem {
  std::string value;  // empty: it is not set
};
struct GetBucketItem {
  using Answer = BucketItem;
  std::string bucket;
  std::string item;
  bool now = false;  // true: read the catalogue; false: the cache may answer
};

// The time that the clocks of the cluster agree on. Does not yield.
struct GetTime {
  using Answer = WallTime;
  // The others differ from kAgreed only after a jump of the clocks: see decision 112.
  enum class Which : uint8_t {
    kAgreed,
    kEarliest,  // for whatever deletes or unlocks
    kLatest,    // for whatever grants access
    // Without the last step forward, whether that is in doubt or has counted.
    kWithoutLastStep,
    kReached,  // the latest, without what may yet be taken back
  };
  Which which = Which::kAgreed;
};

}  // namespace drumlin::store
