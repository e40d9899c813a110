#include "router/bucket_access.h"

#include <array>
#include <string>
#include <utility>

#include "encryption/api/bucket_default.h"
#include "shard/placement.h"

namespace drumlin::router {
namespace {

// kDone also for the refusals that are errors.
store::Written::Outcome outcome_of(const shard::Reply& reply) {
  using Outcome = store::Written::Outcome;
  using shard::Detail;
  constexpr std::array<std::pair<Detail, Outcome>, 7> kOutcomes = {{
      {Detail::kCondition, Outcome::kConditionFailed},
      {Detail::kRetained, Outcome::kRetained},
      {Detail::kKeptVersion, Outcome::kKept},
      {Detail::kNoUpload, Outcome::kNoUpload},
      {Detail::kPartChanged, Outcome::kChanged},
      {Detail::kWrongOffset, Outcome::kWrongOffset},
      {Detail::kTooManyParts, Outcome::kTooManyParts},
  }};
  if (reply.detail == Detail::kCondition && reply.code == Code::kNotFound)
    return Outcome::kNothingToMatch;
  for (const auto& [detail, outcome] : kOutcomes) {
    if (detail == reply.detail) return outcome;
  }
  return Outcome::kDone;
}

Result<store::Written> written_of(const shard::Reply& reply, std::string_view bucket) {
  store::Written written;
  written.version = reply.version;
  written.named = reply.named;
  written.outcome = outcome_of(reply);
  if (written.outcome != store::Written::Outcome::kDone) return written;
  if (reply.detail == shard::Detail::kNoBody) {
    return Status(Code::kUnavailable, "the body was given up before it was used");
  }
  DRUMLIN_TRY(refusal(reply.code, reply.detail, bucket));
  written.etag = reply.message;
  return written;
}

bool brings_object_lock(const shard::Payload& payload) {
  if (const shard::Put* const put = shard::put_of(payload))
    return put->attributes.lock != shard::ObjectLock();
  if (const auto* const begin = get_if<shard::BeginUpload>(&payload))
    return begin->attributes.lock != shard::ObjectLock();
  return holds_alternative<shard::SetLock>(payload);
}

}  // namespace

std::optional<uint64_t> version_in(const shard::BucketRecord& bucket, std::optional<uint64_t> id) {
  // In this order, or GCC compares the value of an empty optional, which valgrind reports.
  if (!id || bucket.versioning() != shard::Versioning::kNever || *id != 0) return id;
  return std::nullopt;
}

Status refusal(Code code, shard::Detail detail, std::string_view bucket) {
  if (code == Code::kOk) return {};
  if (code == Code::kAborted && detail == shard::Detail::kRowClosed) {
    return {Code::kAborted, "bucket \"" + std::string(bucket) + "\" is being deleted"};
  }
  return {code, "bucket \"" + std::string(bucket) + "\": refused by its partition"};
}

Result<shard::GetOutcomeReply> stored_outcome(ShardClient& shards, uint32_t shard,
                                              const shard::RequestDigest& request,
                                              Instant deadline) {
  replica::QueryRequest query;
  query.shard = shard;
  query.query = shard::encode_query(shard::GetOutcome{request});
  DRUMLIN_ASSIGN(const replica::QueryReply answer, shards.read(std::move(query), deadline));
  return shard::decode_get_outcome_reply(answer.reply);
}

shard::Author author_in(const shard::BucketRecord& bucket, const store::Call& call,
                        shard::Author::Means means) {
  if (!shard::may_record(bucket)) return {};
  return {call.access.who.name, means, call.access.who.address};
}

Result<shard::BucketRecord> BucketAccess::lookup(std::string_view bucket, bool fresh,
                                                 Instant deadline) {
  if (const auto cached = fresh ? nullptr : buckets_.cached(bucket)) return *cached;
  return ask_router([&] { return buckets_.lookup(bucket, fresh, deadline); });
}

Result<shard::BucketRecord> BucketAccess::lookup_for(std::string_view bucket, std::string_view key,
                                                     const store::Call& call, bool fresh,
                                                     ObjectCheck object_check) {
  const auto check = [&](const shard::BucketRecord& now) -> Status {
    if (object_check == ObjectCheck::kDeny) return may_use_now(now, key, call);
    Status may = policies().may_use(now, key, call);
    return may.is(Code::kFailedPrecondition) ? Status() : may;
  };
  DRUMLIN_ASSIGN(shard::BucketRecord record, lookup(bucket, fresh, call.deadline));
  Status may = check(record);
  if (!fresh && may.is(Code::kPermissionDenied)) {
    // The cached record may be of a deleted bucket, and the caller may own the new one of that
    // name. Or the bucket has a new policy.
    DRUMLIN_ASSIGN(record, lookup(bucket, /*fresh=*/true, call.deadline));
    may = check(record);
  }
  if (may.is(Code::kPermissionDenied) && record.state == shard::BucketState::kReopening) {
    // The refusal shows the new settings. Until the partitions have them too, another node could
    // still grant a later request by the old ones.
    DRUMLIN_TRY(ask_router([&] { return buckets_.complete_change(record, call.deadline); }));
  }
  DRUMLIN_TRY(may);
  return record;
}

Status BucketAccess::may_use_now(const shard::BucketRecord& bucket, std::string_view key,
                                 const store::Call& call) {
  Status may = policies().may_use(bucket, key, call);
  if (!may.is(Code::kFailedPrecondition)) return may;
  return {Code::kPermissionDenied,
          "access depends on the object, which this request does not read"};
}

bool BucketAccess::may_be_stale(const Status& failure) {
  return failure.is(Code::kAborted) || encryption::depends_on_default(failure);
}

Result<shard::BucketRecord> BucketAccess::newer(const shard::BucketRecord& used,
                                                std::string_view key, const store::Call& call,
                                                ObjectCheck object_check) {
  runtime_.probe("router.stale_bucket_record");
  DRUMLIN_ASSIGN(shard::BucketRecord record,
                 lookup_for(used.name, key, call, /*fresh=*/true, object_check));
  if (record.incarnation == used.incarnation && record.epoch == used.epoch) {
    return Status(Code::kAborted, "the record is the newest");
  }
  return record;
}

Status BucketAccess::check_unchanged(const shard::BucketRecord& bucket, Instant deadline) {
  DRUMLIN_ASSIGN(const auto now, lookup(bucket.name, /*fresh=*/true, deadline));
  const bool same = now.incarnation == bucket.incarnation && now.epoch == bucket.epoch;
  return same ? Status() : Status(Code::kAborted, "the bucket has changed");
}

uint32_t BucketAccess::shard_of(const shard::BucketRecord& bucket, std::string_view key) const {
  return shard::shard_of(bucket.name, key, bucket.partitions, shards_.shards());
}

Result<Quotas::Reservation> BucketAccess::reserve(const Quotas::Write& write, Instant deadline) {
  auto reserved = quotas_.reserve({&write, 1}, /*atomic=*/true, deadline);
  // No partition has seen the write, so none has noticed if the bucket has a new quota.
  if (reserved.status().is(Reason::kOverQuota))
    DRUMLIN_TRY(check_unchanged(*write.bucket, deadline));
  return reserved;
}

Result<store::Written> BucketAccess::write_object(const shard::BucketRecord& bucket,
                                                  std::string_view key, shard::Command& command,
                                                  const store::Call& call, CallSite site) {
  // The caller has seen a bucket with object lock, and none loses it. So this record is outdated,
  // or that of a new bucket with the same name.
  if (brings_object_lock(command.payload) && bucket.setting(shard::kObjectLockItem).empty()) {
    DRUMLIN_TRY(check_unchanged(bucket, call.deadline));
    return Status(Code::kNotFound, "bucket \"" + bucket.name + "\" was deleted during the request");
  }
  command.author = author_in(bucket, call, command.author.means);
  const auto growth = Quotas::write_of(bucket, command.payload);
  const uint32_t shard = shard_of(bucket, key);
  const auto write = [&]() -> Result<shard::Reply> {
    buckets_.try_to_complete_change(bucket, call.deadline);
    Quotas::Reservation room;
    if (growth) {
      DRUMLIN_ASSIGN(const bool covered, quotas_.cover(bucket, call.deadline));
      if (covered) {
        BucketAccess there(router_, shards_, buckets_, quotas_);
        auto reserved = there.reserve(*growth, call.deadline);
        const shard::RequestDigest request = shard::request_of(command.payload);
        // An earlier attempt of this write may have used up the room.
        if (request && reserved.status().is(Reason::kOverQuota)) {
          DRUMLIN_ASSIGN(const auto first, stored_outcome(shards_, shard, request, call.deadline));
          if (first.state == shard::GetOutcomeReply::State::kAnswered)
            return shard::decode_reply(first.reply);
        }
        DRUMLIN_ASSIGN(room, std::move(reserved));
      }
    }
    return shards_.write(shard, command, call.deadline, site);
  };
  DRUMLIN_ASSIGN(const shard::Reply reply, ask_router(write));
  return written_of(reply, bucket.name);
}

Result<store::Written> BucketAccess::repeat_answer(const shard::BucketRecord& bucket,
                                                   std::string_view key,
                                                   const shard::RequestDigest& request,
                                                   Instant deadline) {
  const auto ask = [&] {
    return stored_outcome(shards_, shard_of(bucket, key), request, deadline);
  };
  DRUMLIN_ASSIGN(const auto first, ask_router(ask));
  if (first.state != shard::GetOutcomeReply::State::kAnswered)
    return Status(Code::kNoSpace, Reason::kOverQuota, "the write would exceed a quota");
  DRUMLIN_ASSIGN(const shard::Reply reply, shard::decode_reply(first.reply));
  return written_of(reply, bucket.name);
}

}  // namespace drumlin::router
