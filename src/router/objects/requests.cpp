#include "router/objects/requests.h"

#include "auth/policy/context.h"
#include "router/ask_shard.h"
#include "router/changes/indexes.h"
#include "router/objects/body_pins.h"
#include "router/objects/body_reader.h"
#include "router/objects/encryptor.h"
#include "router/objects/expiry.h"
#include "router/remote_service.h"
#include "shard/large/codec.h"
#include "shard/query.h"

namespace drumlin::router {
namespace {

using store::Call;
using store::GotObject;
using store::Written;

// A write without conditions or an id uses the plain command, which every release supports, and for
// which no idempotency record is stored.
bool is_plain(const store::WriteTerms& terms) {
  return !terms.when.any() && !terms.request && !terms.source.any();
}

replica::QueryRequest query_for(const shard::BucketRecord& bucket, uint32_t shard,
                                const store::GetObject& request) {
  replica::QueryRequest query;
  query.shard = shard;
  query.query = shard::encode_query(shard::GetObject{bucket.name, bucket.incarnation, bucket.epoch,
                                                     request.key, version_in(bucket, request.id)});
  query.want_body = request.with_body;
  query.max_body = request.max_body;
  query.range = request.range;
  return query;
}

// An imported version also answers to an id of its own, but policies name the id that it shows.
Status may_use_as_shown(Policies& policies, const shard::BucketRecord& bucket, std::string_view key,
                        Call call, const shard::NamedVersion& named,
                        const shard::ObjectAttributes& attributes) {
  if (named.source_id.empty() || !call.access.in.context) return {};
  auto context = std::make_shared<auth::PolicyContext>(*call.access.in.context);
  context->remove(auth::PolicyKey::kVersionId);
  context->add(auth::PolicyKey::kVersionId, named.source_id);
  call.access.in.context = std::move(context);
  return policies.may_use(bucket, key, call, &attributes);
}

}  // namespace

Result<Written> ObjectRequests::on(store::PutObject& request, const Call& call) {
  shard::Command command;
  shard::Put* put = nullptr;
  if (is_plain(request.terms)) {
    put = &command.payload.emplace<shard::Put>();
  } else {
    auto& put_if = command.payload.emplace<shard::PutIf>();
    put_if.when = std::move(request.terms.when);
    put_if.request = request.terms.request;
    put_if.source = request.terms.source;
    put = &put_if;
  }
  put->key = std::move(request.key);
  put->attributes = std::move(request.attributes);
  const std::string given_acl = put->attributes.acl;
  const std::string given_seal = put->attributes.seal;
  const auto means = request.terms.means;
  const auto write = [&](const shard::BucketRecord& record) -> Result<Written> {
    std::string& seal = put->attributes.seal;
    DRUMLIN_TRY(access_.policies().own(record, call, given_acl, put->attributes));
    // An earlier attempt may have followed an outdated default of the bucket.
    seal = given_seal;
    command.body = request.body;
    if (encryptor_.may_seal(record, request.encryption)) {
      DRUMLIN_TRY(access_.on_router([&] {
        return encryptor_.seal(record, request.encryption, seal, command.body, call.deadline);
      }));
    }
    put->body = command.body.view();
    put->attributes.terms = terms_in(shard::indexes_of(record), put->body);
    put->bucket = record.name;
    put->incarnation = record.incarnation;
    put->epoch = record.epoch;
    command.author.means = means;
    DRUMLIN_ASSIGN(Written written, access_.write_object(record, put->key, command, call));
    written.seal = seal;
    if (record.setting(shard::kLifecycleItem).empty()) return written;
    written.expiry = access_.on_router([&] {
      return expiry_.of_new(record, put->key, request.body.size(), put->attributes,
                            request.terms.source.modified);
    });
    return written;
  };
  return access_.with_bucket<Written>(request.bucket, put->key, call, write);
}

Result<GotObject> ObjectRequests::on(store::GetObject& request, const Call& call) {
  const auto get = [&](const shard::BucketRecord& record) -> Result<GotObject> {
    GotObject out;
    out.shard = access_.shard_of(record, request.key);
    const auto query = [&] { return query_for(record, out.shard, request); };
    out.bucket_owner = record.owner;
    BodyPins::Lookup lookup;
    const auto read = [&] {
      if (request.with_body) lookup = pins_.begin_lookup(out.shard);
      return shards_.read(query(), call.deadline);
    };
    DRUMLIN_ASSIGN(replica::QueryReply answer, access_.ask_router(read));
    DRUMLIN_ASSIGN(auto&& reply, shard::decode_get_object_reply(answer.reply));
    if (lookup && reply.object && !reply.parts.empty())
      out.pin = pins_.pin(lookup, reply.object->body);
    lookup.reset();
    DRUMLIN_TRY(refusal(reply.code, reply.detail, request.bucket));
    if (reply.detail == shard::Detail::kRowClosed)
      DRUMLIN_TRY(access_.check_unchanged(record, call.deadline));
    out.found = reply.object.has_value();
    out.version = out.found ? reply.object->version : reply.version;
    if (out.found) out.object = std::move(*reply.object);
    // Who names a delete marker is told its date. It counts as an object without tags or ACL.
    if (out.found || (request.id && reply.named && reply.named->marker)) {
      const auto& attributes = out.object.attributes;
      DRUMLIN_TRY(access_.policies().may_use(record, request.key, call, &attributes));
      if (request.id && reply.named) {
        DRUMLIN_TRY(may_use_as_shown(access_.policies(), record, request.key, call, *reply.named,
                                     attributes));
      }
    }
    const bool sealed = out.found && !out.object.attributes.seal.empty();
    out.unsatisfiable = answer.unsatisfiable;
    out.first = answer.first;
    out.body = std::move(answer.body);
    out.body_left_out = answer.body_left_out;
    if (!sealed) out.body_here = answer.body_here;
    if (!sealed && answer.body_left_out && !answer.body_here && request.max_body > 0 &&
        out.object.body.kind == shard::BodyKind::kInline) {
      DRUMLIN_TRY(access_.on_router([&] {
        out.body_here = shards_.find_body_here(query(), answer, LogIndex(out.object.body.index));
        return Status();
      }));
    }
    out.parts = std::move(reply.parts);
    out.named = reply.named;
    out.marked = reply.marked;
    if (out.found) DRUMLIN_TRY(add_details(record, request, call.deadline, out));
    return out;
  };
  return access_.with_bucket<GotObject>(request.bucket, request.key, call, get,
                                        ObjectCheck::kDeferred);
}

Status ObjectRequests::add_details(const shard::BucketRecord& bucket,
                                   const store::GetObject& request, Instant deadline,
                                   GotObject& got) {
  if (!bucket.setting(shard::kReplicationItem).empty()) {
    if (const auto rules = shard::Replication::of(bucket); rules.ok())
      got.replication = rules->state_of(request.key, got.object, /*marker=*/false);
  }
  const bool sealed = !got.object.attributes.seal.empty();
  const bool may_expire = !request.id && !bucket.setting(shard::kLifecycleItem).empty();
  if (!sealed && !may_expire && got.object.label.tier.empty()) return {};
  return access_.on_router([&]() -> Status {
    if (sealed) DRUMLIN_TRY(encryptor_.decrypt(request, deadline, got));
    if (may_expire) got.expiry = expiry_.of(bucket, request.key, got.object);
    DRUMLIN_TRY(add_tier_state(deadline, got));
    if (!got.object.label.tier.empty() && !request.only_parts)
      bodies_.expect(got.shard, got.object.body, got.parts, deadline);
    return {};
  });
}

Status ObjectRequests::add_tier_state(Instant deadline, GotObject& got) {
  const shard::TierLabel& label = got.object.label;
  if (label.tier.empty()) return {};
  if (label.restored_until > expiry_.now()) {
    DRUMLIN_ASSIGN(const auto bytes,
                   ask_shard(shards_, got.shard, shard::IsLocal{got.object.body}, deadline));
    DRUMLIN_ASSIGN(const auto reply, decode_value<shard::IsLocalReply>(bytes, "state of a body"));
    got.restored = reply.local ? GotObject::LocalCopy::kThere : GotObject::LocalCopy::kComing;
  }
  got.needs_restore = got.restored != GotObject::LocalCopy::kThere &&
                      remotes_.service() != nullptr &&
                      remotes_.service()->requires_restore(label.tier);
  return {};
}

Result<store::Restoration> ObjectRequests::on(store::RestoreObject& request, const Call& call) {
  using store::Restoration;
  const auto restore = [&](const shard::BucketRecord& record) -> Result<Restoration> {
    store::GetObject get{record.name, request.key, false, {}, 0, request.id};
    DRUMLIN_ASSIGN(const GotObject got, on(get, call));
    if (!got.found) return Restoration::kNoObject;
    if (got.object.label.tier.empty()) return Restoration::kNotInTier;
    if (got.restored == GotObject::LocalCopy::kComing) return Restoration::kInProgress;
    const shard::SetLabel set{
        record.name,   record.incarnation, record.epoch, request.key,
        got.object.id, got.object.version, {},           expiry_.in_days(request.days)};
    DRUMLIN_ASSIGN(const Written written,
                   access_.write_object(record, request.key, command_of(set), call));
    if (written.outcome != Written::Outcome::kDone)
      return Status(Code::kUnavailable, "the object was changed meanwhile");
    return got.restored == GotObject::LocalCopy::kThere ? Restoration::kExtended
                                                        : Restoration::kBegun;
  };
  return access_.with_bucket<Restoration>(request.bucket, request.key, call, restore,
                                          ObjectCheck::kDeferred);
}

Result<GotObject> ObjectRequests::on(store::FindSourceId& request, const Call& call) {
  const auto find = [&](const shard::BucketRecord& record) -> Result<GotObject> {
    shard::GetObject get{record.name, record.incarnation, record.epoch, request.key};
    get.source_id = request.source_id;
    replica::QueryRequest query;
    query.shard = access_.shard_of(record, request.key);
    query.query = shard::encode_query(get);
    const auto answer = shards_.read(std::move(query), call.deadline);
    GotObject out;
    if (answer.is(Code::kUnsupported)) return out;  // its release has no imported versions
    DRUMLIN_TRY(answer.status());
    DRUMLIN_ASSIGN(const auto reply, shard::decode_get_object_reply(answer->reply));
    DRUMLIN_TRY(refusal(reply.code, reply.detail, request.bucket));
    if (reply.detail == shard::Detail::kRowClosed)
      DRUMLIN_TRY(access_.check_unchanged(record, call.deadline));
    out.named = reply.named;
    return out;
  };
  // No policy can deny this action.
  const Call own{call.deadline, {auth::Principal::root(), "drumlin:Serve"}};
  return access_.with_bucket<GotObject>(request.bucket, {}, own, find);
}

// Checks policies on s3:VersionId against the version's shown id, and returns the id for the write.
// For a missing version it returns an unused id, so the write cannot hit one imported meanwhile.
Result<std::optional<uint64_t>> ObjectRequests::authorised_version(
    const shard::BucketRecord& bucket, const std::string& key, std::optional<uint64_t> id,
    const Call& call) {
  Policies& policies = access_.policies();
  if (id.value_or(0) == 0 || !policies.ask_about(auth::PolicyKey::kVersionId, bucket, key, call))
    return version_in(bucket, id);
  const shard::GetObject get{bucket.name, bucket.incarnation, bucket.epoch, key, id};
  const uint32_t shard = access_.shard_of(bucket, key);
  const auto read = [&] { return ask_shard(shards_, shard, get, call.deadline); };
  DRUMLIN_ASSIGN(const std::string answer, access_.ask_router(read));
  DRUMLIN_ASSIGN(const auto reply, shard::decode_get_object_reply(answer));
  DRUMLIN_TRY(refusal(reply.code, reply.detail, bucket.name));
  if (!reply.named) return std::optional(UINT64_MAX);
  const shard::ObjectAttributes of_marker;
  DRUMLIN_TRY(may_use_as_shown(policies, bucket, key, call, *reply.named,
                               reply.object ? reply.object->attributes : of_marker));
  return id;
}

Result<Written> ObjectRequests::on(store::DeleteObject& request, const Call& call) {
  // No ETag matches a missing object. With `present`, shards of all feature levels refuse it.
  if (!request.terms.when.etags.empty()) request.terms.when.present = true;
  const auto remove = [&](const shard::BucketRecord& record) -> Result<Written> {
    shard::Delete del{record.name, record.incarnation, record.epoch, request.key};
    shard::Command command;
    DRUMLIN_ASSIGN(const auto version, authorised_version(record, request.key, request.id, call));
    if (is_plain(request.terms) && !version) {
      command.payload = std::move(del);
    } else {
      shard::DeleteIf with_terms{std::move(del), request.terms.when, request.terms.request, version,
                                 request.bypasses};
      with_terms.source = request.terms.source;
      command.payload = std::move(with_terms);
    }
    // Only replication looks at it, and earlier releases do not know it.
    if (request.terms.means == shard::Author::Means::kReplica &&
        !record.setting(shard::kReplicationItem).empty()) {
      command.author.means = request.terms.means;
    }
    return access_.write_object(record, request.key, std::move(command), call);
  };
  return access_.with_bucket<Written>(request.bucket, request.key, call, remove);
}

Result<Written> ObjectRequests::on(store::SetTags& request, const Call& call) {
  const auto set = [&](const shard::BucketRecord& record) -> Result<Written> {
    const Status may = access_.policies().may_use(record, request.key, call);
    if (!may.is(Code::kFailedPrecondition)) DRUMLIN_TRY(may);
    shard::SetTags command{record.name, record.incarnation, record.epoch, request.key,
                           request.tags};
    DRUMLIN_ASSIGN(command.id, authorised_version(record, request.key, request.id, call));
    const auto write = [&] {
      return access_.write_object(record, request.key, command_of(command), call);
    };
    if (may.ok()) return write();
    // The permission depends on the object's tags, owner or ACL. Reading the object checks it, and
    // so only the object that was read may be changed. The deadline ends the loop.
    for (;;) {
      store::GetObject get{record.name, request.key, false, {}, 0, request.id};
      DRUMLIN_ASSIGN(const GotObject got, on(get, call));
      if (!got.found) return Written{Written::Outcome::kNothingToMatch, got.version};
      DRUMLIN_ASSIGN(const bool can_guard,
                     has_reached_level(shards_, got.shard, shard::kGuardedTags, call.deadline));
      command.version = can_guard ? got.version : 0;
      Result<Written> written = write();
      if (!written.ok() || written->outcome != Written::Outcome::kChanged) return written;
    }
  };
  return access_.with_bucket<Written>(request.bucket, request.key, call, set,
                                      ObjectCheck::kDeferred);
}

Result<Written> ObjectRequests::on(store::SetLock& request, const Call& call) {
  const auto set = [&](const shard::BucketRecord& record) -> Result<Written> {
    shard::SetLock command{record.name, record.incarnation, record.epoch, request.key,
                           request.id,  request.of_hold,    request.lock, request.bypasses};
    DRUMLIN_ASSIGN(command.id, authorised_version(record, request.key, request.id, call));
    return access_.write_object(record, request.key, command_of(std::move(command)), call);
  };
  return access_.with_bucket<Written>(request.bucket, request.key, call, set);
}

Result<Written> ObjectRequests::on(store::SetAcl& request, const Call& call) {
  const auto set = [&](const shard::BucketRecord& record) -> Result<Written> {
    Policies& policies = access_.policies();
    DRUMLIN_TRY(policies.may_use(record, request.key, call, &request.seen));
    DRUMLIN_TRY(policies.takes(record, request.acl));
    shard::SetAcl command{record.name, record.incarnation, record.epoch,   request.key,
                          request.id,  request.acl,        request.version};
    return access_.write_object(record, request.key, command_of(std::move(command)), call);
  };
  return access_.with_bucket<Written>(request.bucket, request.key, call, set,
                                      ObjectCheck::kDeferred);
}

}  // namespace drumlin::router
