// RouterObserver: what the simulator's checkers see of the router of one node. Calls are
// synchronous, and must neither suspend nor call back. Null in production.
#pragma once

#include <cstdint>

#include "base/time.h"

namespace drumlin::shard {
struct Cut;
}

namespace drumlin::router {

class RouterObserver {
 public:
  virtual ~RouterObserver() = default;
  // The cut is said to be the state of all shards `age` ago.
  virtual void cut_taken(const shard::Cut& cut, Duration age) = 0;
  // A request that has asked `waited` ago is judged by this version of the table of users.
  virtual void users_served(uint64_t version, Duration waited) = 0;
};

}  // namespace drumlin::router
