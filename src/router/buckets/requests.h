// BucketRequests: handles the requests that create, delete, check and list buckets.
#pragma once

#include "router/bucket_access.h"
#include "router/feature_levels.h"

namespace drumlin::router {

class BucketRequests {
 public:
  // All references must outlive it.
  BucketRequests(Runtime& runtime, BucketAccess& access, ShardClient& shards, Buckets& buckets,
                 const FeatureLevels& levels)
      : runtime_(runtime), access_(access), shards_(shards), buckets_(buckets), levels_(levels) {}

  Result<store::Done> on(store::CheckBucket& request, const store::Call& call);
  Result<store::Done> on(store::CreateBucket& request, const store::Call& call);
  Result<store::Done> on(store::DeleteBucket& request, const store::Call& call);
  Result<shard::BucketRecord> on(store::GetBucket& request, const store::Call& call);
  Result<store::BucketListing> on(store::ListBuckets& request, const store::Call& call);
  Result<store::UsageListing> on(store::ListUsage& request, const store::Call& call);

 private:
  Runtime& runtime_;
  BucketAccess& access_;
  ShardClient& shards_;
  Buckets& buckets_;
  const FeatureLevels& levels_;
};

}  // namespace drumlin::router
