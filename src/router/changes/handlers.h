// ChangeRequests: handles the requests about change feeds, consumers and indexes. It also handles
// Configure, which declares consumers and indexes among a bucket's other settings.
#pragma once

#include <string>

#include "router/bucket_access.h"
#include "store/changes.h"
#include "store/consumers.h"

namespace drumlin::router {

class Consumers;
class FeatureLevels;
class Feeds;
class Indexes;

class ChangeRequests {
 public:
  // All references must outlive it.
  ChangeRequests(BucketAccess& access, Buckets& buckets, const FeatureLevels& levels, Feeds& feeds,
                 Consumers& consumers, Indexes& indexes)
      : access_(access),
        buckets_(buckets),
        levels_(levels),
        feeds_(feeds),
        consumers_(consumers),
        indexes_(indexes) {}

  Result<store::Changes> on(store::ReadChanges& request, const store::Call& call);
  Result<shard::BucketRecord> on(store::Configure& request, const store::Call& call);
  Result<store::Deliveries> on(store::PullChanges& request, const store::Call& call);
  Result<store::LeaseOutcome> on(store::AckChanges& request, const store::Call& call);
  Result<store::LeaseOutcome> on(store::ExtendLeases& request, const store::Call& call);
  Result<store::UndeliveredChanges> on(store::HandleUndelivered& request, const store::Call& call);
  Result<store::ConsumerListing> on(store::ListConsumers& request, const store::Call& call);
  Result<store::BucketListing> on(store::FindConsumed& request, const store::Call& call);
  Result<shard::IndexList> on(store::ListIndexes& request, const store::Call& call);

  // The leader of the catalogue resumes interrupted index builds, and measures the lag of consumers
  // for the whole cluster. Other nodes clear their lag gauges. Yields.
  void maintain(bool leads_catalogue, Instant deadline);

 private:
  Result<store::Changes> read_changes(const shard::BucketRecord& bucket,
                                      const store::ReadChanges& request, const store::Call& call);
  Result<shard::BucketRecord> lookup_with_consumer(const std::string& bucket,
                                                   const std::string& consumer,
                                                   const store::Call& call, bool fresh);

  BucketAccess& access_;
  Buckets& buckets_;
  const FeatureLevels& levels_;
  Feeds& feeds_;
  Consumers& consumers_;
  Indexes& indexes_;
};

}  // namespace drumlin::router
