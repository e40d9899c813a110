#include "router/changes/handlers.h"

#include <algorithm>

#include "base/search.h"
#include "router/changes/consumers.h"
#include "router/changes/feeds.h"
#include "router/changes/indexes.h"
#include "router/feature_levels.h"
#include "shard/replication/rules.h"

namespace drumlin::router {
namespace {

bool has_consumers(const shard::BucketRecord& bucket) {
  return !shard::consumers_of(bucket).empty();
}

// The final policy of a deleted bucket is unknown, so only root and the owner keep access.
bool is_root_or_owner(const shard::BucketRecord& bucket, const store::Call& call) {
  const auth::Principal& who = call.access.who;
  return who.is_root() || (who.kind == auth::Principal::Kind::kUser && who.user == bucket.owner);
}

}  // namespace

Result<store::Changes> ChangeRequests::on(store::ReadChanges& request, const store::Call& call) {
  auto answer = access_.with_bucket<store::Changes>(
      request.bucket, {}, call,
      [&](const auto& record) { return read_changes(record, request, call); });
  if (!answer.is(Code::kNotFound) || !request.after) return answer;
  // The last changes of a bucket stay readable after it is deleted.
  const auto last = feeds_.followed(request.after->incarnation);
  if (!last || last->name != request.bucket || !is_root_or_owner(*last, call)) return answer;
  DRUMLIN_TRY(access_.may_use_now(*last, {}, call));
  auto rest = feeds_.read_recorded(*last, request, call.deadline);
  // The partitions refuse the old record once the name has been used again.
  if (rest.is(Code::kAborted)) return answer;
  return rest;
}

// Changes come from this node's memory, so no partition detects a stale record. The catalogue is
// asked after the read, so that no change made after access was revoked is returned.
Result<store::Changes> ChangeRequests::read_changes(const shard::BucketRecord& bucket,
                                                    const store::ReadChanges& request,
                                                    const store::Call& call) {
  DRUMLIN_ASSIGN(store::Changes out, feeds_.read(bucket, request, call.deadline));
  const bool is_root = call.access.who.is_root() && !call.access.who.rights;
  if (is_root || out.changes.empty()) return out;
  const auto now = buckets_.lookup(bucket.name, /*fresh=*/true, call.deadline);
  if (now.is(Code::kNotFound) || (now.ok() && now->incarnation != bucket.incarnation)) {
    if (is_root_or_owner(bucket, call)) return out;
    return Status(Code::kNotFound, "the bucket was deleted");
  }
  DRUMLIN_TRY(now.status());
  DRUMLIN_TRY(access_.may_use_now(*now, {}, call));
  return out;
}

Result<shard::BucketRecord> ChangeRequests::on(store::Configure& request, const store::Call& call) {
  if (request.item == shard::kQuotaItem) DRUMLIN_TRY(levels_.require(shard::kTenants));
  if (request.item == shard::kReplicationItem && !request.value.empty()) {
    DRUMLIN_ASSIGN(const auto replication, shard::Replication::decode(request.value));
    const bool without_kms =
        std::ranges::any_of(replication.rules, &shard::ReplicationRule::without_kms);
    DRUMLIN_TRY(levels_.require(without_kms ? shard::kRulesWithoutKms : shard::kRemotes));
  }
  if (!is_declaration(request)) return buckets_.configure(request, call);
  DRUMLIN_ASSIGN(const auto before, access_.lookup_for(request.bucket, {}, call, /*fresh=*/true));
  const bool limits_attempts = request.item.starts_with(shard::kGroupConsumer) &&
                               shard::GroupSettings::parse(request.value).max_attempts != 0;
  DRUMLIN_TRY(levels_.require(limits_attempts ? shard::kKeyPrimitives : shard::kCapture));
  if (request.needs_notices) DRUMLIN_TRY(levels_.require(shard::kNotices));
  // A partition below the feature level would leave the change half done.
  DRUMLIN_ASSIGN(const auto partitions, consumers_.list(before, call.deadline));
  if (request.needs_notices && !partitions.records_notices) {
    return Status(
        Code::kUnavailable,
        "a partition has not reached feature level 25 yet: it does once all of its nodes are up");
  }
  DRUMLIN_ASSIGN(auto record, buckets_.configure(request, call));
  indexes_.build(record);
  return record;
}

// The record of a bucket that has this consumer, from the cache if possible.
Result<shard::BucketRecord> ChangeRequests::lookup_with_consumer(const std::string& bucket,
                                                                 const std::string& consumer,
                                                                 const store::Call& call,
                                                                 bool fresh) {
  DRUMLIN_ASSIGN(auto record, access_.lookup_for(bucket, {}, call, fresh));
  const auto names = shard::consumers_of(record);
  if (contains(names, consumer)) return record;
  if (fresh) return Status(Code::kFailedPrecondition, "the bucket has no such consumer");
  return lookup_with_consumer(bucket, consumer, call, /*fresh=*/true);
}

// A pull waits for changes, so the bucket's configuration may change several times meanwhile.
Result<store::Deliveries> ChangeRequests::on(store::PullChanges& request, const store::Call& call) {
  std::optional<std::pair<uint64_t, uint64_t>> refused;  // incarnation and epoch of a fresh record
  for (bool fresh = false;; fresh = true) {
    DRUMLIN_ASSIGN(const auto record,
                   lookup_with_consumer(request.bucket, request.consumer, call, fresh));
    const std::pair<uint64_t, uint64_t> used(record.incarnation, record.epoch);
    if (used == refused)
      return Status(Code::kUnavailable, "the configuration of the bucket is being changed");
    auto out = consumers_.pull(record, request, call.deadline);
    // The consumer may be so new that some partitions lack it.
    if (out.is(Code::kUnavailable) && record.state == shard::BucketState::kReopening &&
        buckets_.complete_change(record, call.deadline).ok()) {
      out = consumers_.pull(record, request, call.deadline);
    }
    if (!out.is(Code::kAborted)) return out;
    if (fresh) refused = used;
  }
}

// With a fresh record: partitions do not check the epoch of an acknowledgement.
Result<store::LeaseOutcome> ChangeRequests::on(store::AckChanges& request,
                                               const store::Call& call) {
  DRUMLIN_ASSIGN(const auto record,
                 lookup_with_consumer(request.bucket, request.consumer, call, /*fresh=*/true));
  return consumers_.ack(record, request, call.deadline);
}

Result<store::LeaseOutcome> ChangeRequests::on(store::ExtendLeases& request,
                                               const store::Call& call) {
  DRUMLIN_ASSIGN(const auto record, lookup_with_consumer(request.of.bucket, request.of.consumer,
                                                         call, /*fresh=*/true));
  DRUMLIN_TRY(levels_.require(shard::kKeyPrimitives));
  return consumers_.extend(record, request, call.deadline);
}

Result<store::UndeliveredChanges> ChangeRequests::on(store::HandleUndelivered& request,
                                                     const store::Call& call) {
  DRUMLIN_ASSIGN(const auto record,
                 lookup_with_consumer(request.bucket, request.consumer, call, /*fresh=*/true));
  return consumers_.dead_letters().handle(record, request, call.deadline);
}

Result<store::ConsumerListing> ChangeRequests::on(store::ListConsumers& request,
                                                  const store::Call& call) {
  DRUMLIN_ASSIGN(const auto record, access_.lookup_for(request.bucket, {}, call, /*fresh=*/true));
  if (!has_consumers(record)) return store::ConsumerListing{record, {}};
  auto listing = consumers_.list(record, call.deadline);
  // The list asks for no epoch, so a partition refuses it only once the bucket is removed.
  if (listing.is(Code::kAborted)) return Status(Code::kNotFound, "the bucket was deleted");
  return listing;
}

Result<store::BucketListing> ChangeRequests::on(store::FindConsumed& /*request*/,
                                                const store::Call& call) {
  DRUMLIN_TRY(auth::authorize(call.access, {}));
  DRUMLIN_ASSIGN(auto buckets, buckets_.find(has_consumers, call.deadline));
  return store::BucketListing{std::move(buckets), false};
}

Result<shard::IndexList> ChangeRequests::on(store::ListIndexes& request, const store::Call& call) {
  DRUMLIN_ASSIGN(const auto record, access_.lookup_for(request.bucket, {}, call, /*fresh=*/true));
  return indexes_.list(record, call.deadline);
}

void ChangeRequests::maintain(bool leads_catalogue, Instant deadline) {
  if (!leads_catalogue) return consumers_.remove_gauges();
  if (const auto records = buckets_.all(deadline); records.ok()) {
    for (const shard::BucketRecord& bucket : **records) {
      // In any other state some partitions may not know the latest index yet.
      if (bucket.state == shard::BucketState::kActive) indexes_.build(bucket);
    }
  }
  consumers_.measure(deadline);
}

}  // namespace drumlin::router
