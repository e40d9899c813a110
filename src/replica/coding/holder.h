// Holder: the fragments on this node, for shards whose replicas may be on other nodes. It stores,
// serves and lists them, and knows nothing of stripe sets. The shards' leaders notice what it has
// lost, by its epochs and listings (rebuilder.h).
//
// All calls run on the first reactor.
#pragma once

#include <map>

#include "replica/coding/messages.h"
#include "replica/collector/collector.h"
#include "replica/disk/space.h"

namespace drumlin::replica {

class Holder {
 public:
  // All arguments must outlive it.
  Holder(Services& services, Space& space, Collector& collector);

  // The requests to holders (messages.h). They yield.
  Status on(const StoreCell& request);
  Status on(const FinishFragment& request);
  Result<Blob> on(const ReadCell& request);
  Result<ListedFragments> on(const ListFragments& request);
  Status on(const CheckFragments& hint);
  Result<FoundStrays> on(const FindStrays& request);
  HolderEpochs on(const GetEpochs& request) const;

  // These do not yield.

  // Fragments of any shard may have been lost.
  void drives_changed() { ++base_epoch_; }
  void fragment_damaged(uint32_t shard) { ++added_epochs_[shard]; }

 private:
  Services& services_;
  Space& space_;
  Collector& collector_;
  uint64_t base_epoch_;  // drawn at the start, since anything may have happened before
  std::map<uint32_t, uint64_t> added_epochs_;
  std::map<uint32_t, Instant> next_doubt_;  // by shard: when a missing file counts again
  observe::Counter& stored_;
};

}  // namespace drumlin::replica
