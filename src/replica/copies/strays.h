// Strays: the whole copies that this node has of shards of which it has no replica. They remain
// when a replica is dropped, and arrive with a drive that was away or is adopted.
//
// A stray may be the last copy of its body. So it is deleted only by the verdict of proof.h, and is
// first sent to the voters that lack the body. A node that has strays cannot be removed.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "base/backoff.h"
#include "replica/copies/proof.h"

namespace drumlin::replica {

class Strays {
 public:
  // All arguments must outlive it.
  Strays(Services& services, const Groups& groups, Chunks& chunks, CopyProof& proof);

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  // These do not yield.

  void look_at(uint32_t shard);
  // At the start, and whenever files may have appeared.
  void look_at_all();
  // The number of shards that have strays, or were not looked at yet.
  size_t shards() const { return pending_.size(); }

 private:
  struct Pending {
    Instant due{};
    Backoff pauses{Duration()};
    uint64_t requests = 0;  // one that comes during a pass needs another pass
  };
  bool clear(uint32_t shard, Cancellation& stop);
  Result<size_t> clear_some(uint32_t shard, std::span<const uint64_t> bodies,
                            std::optional<bool>& fragments_suffice, Cancellation& stop);
  Status hand_over(uint32_t shard, NodeId voter, const shard::LargeBody& body, Cancellation& stop);

  Services& services_;
  const Groups& groups_;
  Chunks& chunks_;
  CopyProof& proof_;
  std::map<uint32_t, Pending> pending_;
  std::set<std::pair<uint32_t, uint64_t>> damaged_;  // strays that are not sent again and again
  WaitQueue wanted_;
};

}  // namespace drumlin::replica
