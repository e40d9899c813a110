#include "router/frontends.h"

#include "router/body_budget.h"
#include "router/buckets/buckets.h"
#include "router/buckets/users.h"
#include "router/feature_levels.h"

namespace drumlin::router {

Result<store::UserTablePtr> FrontendRequests::on(store::GetUsers& request,
                                                 const store::Call& call) {
  return request.now ? users_.users_now(call.deadline) : users_.users(call.deadline);
}

Result<store::Done> FrontendRequests::on(store::ChangeUsers& request, const store::Call& call) {
  DRUMLIN_TRY(auth::authorize(call.access, {}));
  if (const auto* const key = request.change.get_if<shard::CreateKey>();
      key != nullptr && std::ranges::count(users_.settings().reserved_keys, key->access_key) > 0) {
    return Status(Code::kAlreadyExists, "the access key is root's: choose another");
  }
  if (const auto* const set = request.change.get_if<shard::SetUserState>();
      set != nullptr && set->of_group) {
    DRUMLIN_TRY(levels_.require(shard::kDisabledGroups));
  }
  bool has_details = false;
  shard::Payload command = request.change.visit([&](auto& change) -> shard::Payload {
    if constexpr (requires { change.ignore_case; }) change.ignore_case = users_.settings().strict;
    if constexpr (requires { change.details; }) has_details = change.details != shard::KeyDetails();
    return std::move(change);
  });
  // A node of an earlier release could no longer read the table, even if it has no replica of it.
  if (has_details) DRUMLIN_TRY(levels_.require(shard::kKeyDetails));
  DRUMLIN_ASSIGN(const shard::Reply reply, users_.change(std::move(command), call.deadline));
  if (reply.code != Code::kOk) return Status(reply.code, reply.message);
  return store::Done{};
}

Result<store::Done> FrontendRequests::on(store::TakeMemory& request, const store::Call& call) {
  DRUMLIN_TRY(body_bytes_.take(runtime_, request.user, request.bytes, call.deadline));
  return store::Done{};
}

WallTime time_for(const store::GetTime& request, const replica::LocalReplicas& local,
                  const Clock& clock) {
  using Which = store::GetTime::Which;
  if (request.which == Which::kAgreed) return local.cluster_time(clock);
  if (request.which == Which::kWithoutLastStep) return local.time_without_last_step(clock);
  if (request.which == Which::kReached) return local.time_reached(clock);
  const replica::TimeRange range = local.time_range(clock);
  return request.which == Which::kEarliest ? range.earliest : range.latest;
}

Result<WallTime> FrontendRequests::on(store::GetTime& request, const store::Call& /*call*/) {
  return time_for(request, local_, runtime_.clock());
}

Result<store::BucketItem> FrontendRequests::on(store::GetBucketItem& request,
                                               const store::Call& call) {
  DRUMLIN_ASSIGN(const shard::BucketRecord bucket,
                 buckets_.lookup(request.bucket, request.now, call.deadline));
  return store::BucketItem{std::string(bucket.setting(request.item))};
}

}  // namespace drumlin::router
