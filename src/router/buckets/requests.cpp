#include "router/buckets/requests.h"

#include "router/buckets/usage.h"

namespace drumlin::router {

using store::Call;
using store::Done;

Result<Done> BucketRequests::on(store::CheckBucket& request, const Call& call) {
  if (request.conclusive) {
    DRUMLIN_TRY(access_.lookup_for(request.bucket, request.key, call, /*fresh=*/true).status());
    return Done{};
  }
  // A bucket's own ACL is not sent to a partition, so none would detect a stale record.
  const bool fresh = request.key.empty() && !request.acl.empty();
  DRUMLIN_ASSIGN(const auto record, access_.lookup_for(request.bucket, request.key, call, fresh,
                                                       ObjectCheck::kDeferred));
  if (request.acl.empty() || access_.policies().takes(record, request.acl).ok()) return Done{};
  // The cached record may be stale, and no partition is asked that would detect it.
  DRUMLIN_ASSIGN(const auto now, access_.lookup_for(request.bucket, request.key, call,
                                                    /*fresh=*/true, ObjectCheck::kDeferred));
  const Status takes = access_.policies().takes(now, request.acl);
  // As in lookup_for(): no later request may get through by the settings from before this refusal.
  if (!takes.ok() && now.state == shard::BucketState::kReopening)
    DRUMLIN_TRY(access_.ask_router([&] { return buckets_.complete_change(now, call.deadline); }));
  DRUMLIN_TRY(takes);
  return Done{};
}

Result<Done> BucketRequests::on(store::CreateBucket& request, const Call& call) {
  // Any node may complete the creation, and an earlier release would leave out the versioning.
  if (!request.settings.empty() &&
      !levels_.all_serve_or_have_reached(shard::kFirstSettings, shards_.shards())) {
    return Status(Code::kUnsupported, "not all nodes are known to create a bucket with settings");
  }
  DRUMLIN_TRY(buckets_.create(request.bucket, call, request.partitions, request.only_new,
                              request.settings));
  return Done{};
}

Result<Done> BucketRequests::on(store::DeleteBucket& request, const Call& call) {
  DRUMLIN_TRY(buckets_.remove(request.bucket, call));
  return Done{};
}

Result<shard::BucketRecord> BucketRequests::on(store::GetBucket& request, const Call& call) {
  return access_.lookup_for(request.bucket, {}, call, /*fresh=*/true);
}

Result<store::BucketListing> BucketRequests::on(store::ListBuckets& request, const Call& call) {
  return buckets_.list(request, call);
}

Result<store::UsageListing> BucketRequests::on(store::ListUsage& request, const Call& call) {
  DRUMLIN_ASSIGN(store::BucketListing listed, buckets_.list(request.buckets, call));
  DRUMLIN_ASSIGN(store::UsageListing out,
                 measure_usage(runtime_, shards_, std::move(listed.buckets), call.deadline));
  out.truncated = listed.truncated;
  return out;
}

}  // namespace drumlin::router
