// RouterObserver: what the simulator's checkers see of the router of one node. Calls are
// synchronous, and must neither suspend nor call back. Null in production.
#pragma once

#include <cstdint>
#include <memory>

#include "base/strong_id.h"
#include "base/time.h"

namespace drumlin::replica {
struct PinnedBody;
}
namespace drumlin::shard {
struct Cut;
}

namespace drumlin::router {

class RouterObserver {
 public:
  virtual ~RouterObserver() = default;
  // The cut is said to be the state of all shards `age` ago.
  virtual void cut_taken(const shard::Cut& /*cut*/, Duration /*age*/) {}
  // A request that has asked `waited` ago is judged by this version of the table of users.
  virtual void users_served(uint64_t /*version*/, Duration /*waited*/) {}
  // A request of the node uses the body for as long as it has this pointer.
  virtual void pinned(NodeId /*node*/, const std::shared_ptr<const replica::PinnedBody>& /*pin*/) {}
  // A read of a large body has failed, because the shard has removed it.
  virtual void read_too_late(NodeId /*node*/, uint32_t /*shard*/, uint64_t /*body*/) {}
};

}  // namespace drumlin::router
