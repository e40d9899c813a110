#include "router/txn/operations.h"

#include <algorithm>

#include "base/text/decimal.h"
#include "router/changes/indexes.h"
#include "router/objects/encryptor.h"
#include "router/objects/large.h"
#include "router/txn/locked_ranges.h"
#include "shard/buckets/metadata_size.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"

namespace drumlin::router {
namespace {

size_t size_of_pairs(const shard::Pairs& pairs) {
  size_t out = 0;
  for (const auto& [name, value] : pairs)
    out += name.size() + value.size();
  return out;
}

size_t size_of_attributes(const shard::ObjectAttributes& of) {
  return size_of_pairs(of.headers) + size_of_pairs(of.user) + size_of_pairs(of.tags) +
         size_of_pairs(of.terms) + of.acl.size() + of.seal.size();
}

// What the operation adds and replaces, for quotas.
Quotas::Write quota_write(const shard::BucketRecord& bucket, const store::Operation& op,
                          const shard::ObjectAttributes& attributes,
                          const std::vector<shard::LargePiece>& large) {
  if (op.kind == store::Operation::Kind::kDelete) return Quotas::deletion(bucket, op.key);
  const uint64_t metadata = shard::metadata_size(op.key, attributes);
  if (op.kind == store::Operation::Kind::kDescribe)
    return {&bucket, {0, 0, metadata}, op.key, Quotas::Replaces::kAttributes};
  Quotas::Write out{&bucket, {op.body.size(), 1, metadata}, op.key};
  for (const shard::LargePiece& piece : large)
    out.adds.bytes += piece.body.clear_size(!attributes.seal.empty());
  return out;
}

// A copy must also be allowed with the tags that it brings, as CopyObject must.
store::Call with_tags_of(const store::Operation& op, store::Call call) {
  if (!call.access.in.context) return call;
  auto context = std::make_shared<auth::PolicyContext>(*call.access.in.context);
  for (const auto& [key, value] : op.attributes.tags)
    context->add_new_tag(key, value);
  call.access.in.context = std::move(context);
  return call;
}

}  // namespace

void put_results(const shard::Reply& reply, const std::vector<size_t>& places,
                 store::Transacted& out) {
  for (size_t i = 0; i < std::min(reply.results.size(), places.size()); ++i)
    out.results[places[i]] = reply.results[i];
}

// Looks up each bucket once, checks access for each key, and reserves room under quotas.
Result<TransactionRequests::Parts> TransactionRequests::parts_of(
    const std::vector<store::Operation>& operations, const store::Call& call, bool fresh,
    Purpose purpose) {
  Parts out;
  std::vector<Quotas::Write> limited;
  std::map<std::string, shard::BucketRecord>& records = out.records;
  // An entry may then apply the operations of one bucket, and refuse those of an outdated record.
  // A retry with the present record would send the applied ones under another name.
  const bool reads_records =
      fresh || (purpose == Purpose::kRepeatableBatch && has_several_buckets(operations));
  std::map<std::string, std::set<uint32_t>> changing;  // buckets, with the shards that are written
  for (size_t i = 0; i < operations.size(); ++i) {
    const store::Operation& asked = operations[i];
    const store::Call own{call.deadline, store::access_of(asked, call.access)};
    auto record = records.find(asked.bucket);
    if (record == records.end()) {
      DRUMLIN_ASSIGN(auto found, access_.lookup_for(asked.bucket, asked.key, own, reads_records));
      record = records.emplace(asked.bucket, std::move(found)).first;
    }
    Status may = access_.may_use_now(record->second, asked.key, own);
    if (may.ok() && asked.brings_tags())
      may = access_.may_use_now(record->second, asked.key, with_tags_of(asked, own));
    // The cached record may be from before access was given.
    if (!fresh && may.is(Code::kPermissionDenied)) return parts_of(operations, call, true, purpose);
    DRUMLIN_TRY(may);
    const uint32_t shard = access_.shard_of(record->second, asked.key);
    DRUMLIN_ASSIGN(auto large, large_of(asked, record->second));
    Part& part = out.by_shard[shard];
    const bool versions = purpose == Purpose::kRepeatableBatch
                              ? !shard::is_namespace(asked.bucket)
                              : record->second.versioning() != shard::Versioning::kNever;
    if (versions) part.note_version(asked);
    // Operations are large, so their vector should rarely grow.
    if (part.places.empty()) {
      const size_t share = operations.size() / record->second.partitions;
      part.operations.reserve(share + share / 2 + 1);
    }
    part.places.push_back(i);
    if (part.author.user.empty()) part.author = author_in(record->second, own);
    shard::Operation& op = part.operations.emplace_back();
    shard::ObjectAttributes& attributes = op.attributes = asked.attributes;
    attributes.terms = terms_in(shard::indexes_of(record->second), asked.body.view());
    out.indexed_bytes += size_of_pairs(attributes.terms);
    part.bytes += asked.key.size() + asked.body.size() + size_of_attributes(attributes);
    if (std::max(part.bytes, out.indexed_bytes) > store::kMaxWrittenBytes)
      return store::writes_too_much();
    if (asked.adds_object()) {
      DRUMLIN_TRY(access_.policies().own(record->second, own, asked.attributes.acl, attributes));
    }
    if (asked.kind != store::Operation::Kind::kCheck) {
      if (purpose == Purpose::kTransaction &&
          record->second.state == shard::BucketState::kReopening)
        changing[asked.bucket].insert(shard);
      DRUMLIN_ASSIGN(const bool covered, access_.quotas().cover(record->second, call.deadline));
      if (covered) limited.push_back(quota_write(record->second, asked, attributes, large));
    }
    op.kind = asked.kind;
    op.bucket = record->second.name;
    op.incarnation = record->second.incarnation;
    op.epoch = record->second.epoch;
    op.key = asked.key;
    op.when = asked.when;
    op.body = asked.body.view();
    op.large = std::move(large);
    op.modified = asked.modified;
    if (asked.add.empty()) continue;
    DRUMLIN_ASSIGN(op.add, addition_of(asked, call, /*with_value=*/fresh));
  }
  // Partitions get new settings one by one. Without this, a transaction could write one key with
  // the old versioning or default retention, and another key with the new.
  for (const auto& [bucket, shards] : changing) {
    if (shards.size() == 1) continue;
    // A cached record keeps showing a change that has long been completed.
    if (!fresh) return parts_of(operations, call, true, purpose);
    DRUMLIN_TRY(buckets_.complete_change_in(records.at(bucket), shards, call.deadline));
  }
  auto room = access_.quotas().reserve(limited, purpose == Purpose::kTransaction, call.deadline);
  // The cached record may be from before the quota was raised.
  if (!fresh && room.status().is(Reason::kOverQuota))
    return parts_of(operations, call, true, purpose);
  if (purpose == Purpose::kRepeatableBatch && room.status().is(Reason::kOverQuota)) {
    out.refusal = room.status();
    return out;
  }
  DRUMLIN_ASSIGN(out.room, std::move(room));
  return out;
}

// Every partition may have keys of a range, so each locks it.
Status TransactionRequests::add_ranges(const std::vector<store::RangeOperation>& ranges,
                                       const store::Call& call, bool fresh, Parts& parts) {
  if (!ranges.empty()) DRUMLIN_TRY(levels_.require(shard::kKeyPrimitives));
  for (const store::RangeOperation& range : ranges) {
    const store::Call own = listing_call(call);
    DRUMLIN_ASSIGN(const auto record, access_.lookup_for(range.list.bucket, {}, own, fresh));
    // Each key is checked later, but a caller who may only list must not lock readers out.
    if (range.kind == store::RangeOperation::Kind::kDelete)
      DRUMLIN_TRY(access_.may_use_now(record, range.list.prefix + "*", deleting_call(call)));
    const shard::Operation op = lock_of(range, record);
    std::set<uint32_t> shards;
    for (uint32_t i = 0; i < record.partitions; ++i)
      shards.insert(shard::shard_of_partition(record.name, i, shards_.shards()));
    for (const uint32_t shard : shards) {
      Part& part = parts.by_shard[shard];
      part.operations.push_back(op);
      if (part.author.user.empty()) part.author = author_in(record, own);
    }
  }
  return {};
}

// A shard cannot read a value that an earlier release has stored apart from its record. It refuses
// the operation as stale, and the next round brings the value.
Result<shard::Addition> TransactionRequests::addition_of(const store::Operation& op,
                                                         const store::Call& call, bool with_value) {
  if (!with_value) return shard::Addition{op.add};
  DRUMLIN_ASSIGN(const auto got,
                 store_.ask(store::GetObject{op.bucket, op.key, true, {}, kMaxDecimalBytes},
                            {call.deadline, store::reading(op.bucket, call.access)}));
  return shard::Addition{op.add, got.version, std::string(got.body.view())};
}

// The drafts of an operation, as its shard knows them.
Result<std::vector<shard::LargePiece>> TransactionRequests::large_of(
    const store::Operation& op, const shard::BucketRecord& bucket) const {
  std::vector<shard::LargePiece> out;
  for (const store::LargePiece& piece : op.large) {
    shard::LargePiece& each =
        out.emplace_back(shard::LargePiece{piece.number, piece.checksums, {}});
    if (!piece.draft) continue;
    DRUMLIN_ASSIGN(const auto draft, large_.open_draft(*piece.draft));
    // The bucket has been deleted and recreated since the draft was begun.
    if (draft->incarnation != bucket.incarnation)
      return Status(Code::kUnavailable, "the body was given up");
    each.body = draft->body;
  }
  return out;
}

// Encrypts inline bodies as their request or bucket demands. Drafts are already encrypted.
Status TransactionRequests::encrypt_all(std::vector<store::Operation>& all,
                                        const store::Call& call) {
  std::set<std::string_view> refreshed;
  for (store::Operation& each : all) {
    const bool plain = each.kind == store::Operation::Kind::kPut && each.large.empty() &&
                       each.attributes.seal.empty() && !shard::is_namespace(each.bucket);
    if (!plain) continue;
    // Bodies are not encrypted again if a partition finds the cached record outdated.
    const bool fresh = refreshed.insert(each.bucket).second;
    const auto record = buckets_.lookup(each.bucket, fresh, call.deadline);
    if (record.is(Code::kNotFound)) continue;  // parts_of() reports it
    DRUMLIN_TRY(record.status());
    DRUMLIN_TRY(
        encryptor_.seal(*record, each.encryption, each.attributes.seal, each.body, call.deadline));
  }
  return {};
}

}  // namespace drumlin::router
