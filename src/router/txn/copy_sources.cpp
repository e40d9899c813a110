#include "router/txn/copy_sources.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/hash/digest.h"
#include "runtime/fan_out.h"
#include "shard/buckets/namespaces.h"
#include "shard/time/log_time.h"

namespace drumlin::router {
namespace {

using store::Operation;
using Kind = Operation::Kind;

constexpr uint64_t kUsualBody = 64 << 10;  // is read together with the object's attributes
constexpr size_t kChunksUnderWay = 3;
constexpr size_t kSmallPartsUnderWay = 32;
constexpr int kReadRounds = 4;  // a source may grow while memory for it is waited for

// An operation that always fails, so that its result reports the current object.
Operation refuse_at(const std::string& bucket, const std::string& key) {
  Operation out;
  out.bucket = bucket;
  out.key = key;
  out.when.absent = true;
  out.when.present = true;
  return out;
}

bool writes(const std::vector<Operation>& all, const std::string& bucket, const std::string& key) {
  return std::any_of(all.begin(), all.end(), [&](const Operation& each) {
    return each.kind != Kind::kCheck && each.bucket == bucket && each.key == key;
  });
}

// The new object gets the source's attributes, unless the client overrides them.
void take_attributes(Operation& to, const shard::ObjectAttributes& from, bool copies) {
  shard::ObjectAttributes out = from;
  for (auto& header : to.attributes.headers) {
    std::erase_if(out.headers, [&](const auto& old) { return old.first == header.first; });
    out.headers.push_back(std::move(header));
  }
  if (to.replaces_metadata) out.user = std::move(to.attributes.user);
  out.lock = {};  // a lock belongs to a version, not to its copies
  out.seal.clear();
  shard::forget_replica(out);
  if (copies) {
    out.ttl_ms = to.attributes.ttl_ms;
    out.owner.reset();
    out.acl.clear();
  }
  to.attributes = std::move(out);
}

// A shard counts the time to live from the date. The source's own is of no use for that, because a
// change of metadata moves its date, but not its expiry.
void set_date(Operation& to, WallTime date, WallTime expires) {
  to.modified = date;
  if (to.attributes.ttl_ms == 0) return;
  to.attributes.ttl_ms = static_cast<uint64_t>(std::max<int64_t>(1, to_ms(expires - date)));
}

bool keeps_expiry(const Operation& op) {
  return op.modified && op.attributes.ttl_ms != 0;
}

}  // namespace

void CopySources::forget() {
  for (const store::Draft& draft : std::exchange(drafts_, {}))
    store_.tell(store::EndBody{draft});
  memory_.clear();
  source_checks_ = {};
}

Result<std::vector<Operation>> CopySources::complete(const std::vector<Operation>& operations) {
  adds_versions_ = adds_versions_ || source_checks_.met_kept_version();
  for (int round = 0; round < kReadRounds; ++round) {
    forget();
    std::vector<Operation> all = operations;
    DRUMLIN_ASSIGN(const WallTime before, date_at_start());
    for (size_t i = 0; i < operations.size(); ++i) {
      if (all[i].from) DRUMLIN_TRY(copy(all, i));
      if (all[i].kind == Kind::kDescribe) DRUMLIN_TRY(describe(all, i));
    }
    if (std::ranges::none_of(all, keeps_expiry)) return all;
    // An expiry that was read before the clocks jumped forward may now lie in the past.
    DRUMLIN_ASSIGN(const WallTime later, date_at_start());
    if (later - before <= shard::LogTime::kTolerated) return all;
  }
  return Status(Code::kUnavailable, "the clocks jump all the time");
}

// The date at which the monotonic clock began. It changes only when the clocks jump.
Result<WallTime> CopySources::date_at_start() {
  DRUMLIN_ASSIGN(const WallTime date, store_.ask(store::GetTime{}, store::for_front(deadline())));
  return date - now().time_since_epoch();
}

std::optional<std::vector<shard::OperationResult>> SourceChecks::client_results(
    std::vector<shard::OperationResult> results) const {
  size_t asked = results.size();
  for (const Check& check : each_) {
    if (check.at != check.of) asked = std::min(asked, check.at);
    const shard::OperationResult& result = results[check.at];
    if (result.code == Code::kOk) continue;
    if (result.detail == shard::Detail::kKeptVersion) return std::nullopt;
    const bool there = result.code != Code::kNotFound;
    const bool as_seen = check.seen ? there && result.version == *check.seen : !there;
    if (!as_seen && !check.pinned) return std::nullopt;
    results[check.of] = result;
  }
  results.resize(asked);
  return results;
}

void SourceChecks::note(const std::vector<shard::OperationResult>& results) {
  met_kept_version_ =
      std::ranges::count(results, shard::Detail::kKeptVersion, &shard::OperationResult::detail) > 0;
}

Result<store::GotObject> CopySources::read(const std::string& bucket, const std::string& key,
                                           bool body) {
  uint64_t room = body ? kUsualBody : 0;
  for (int round = 0; round < kReadRounds; ++round) {
    if (room > 0) {
      DRUMLIN_TRY(store_.ask(store::TakeMemory{call_.access.who.user, room}, call()).status());
      memory_.emplace_back(store_, call_.access.who.user, room);
    }
    DRUMLIN_ASSIGN(auto got,
                   store_.ask(store::GetObject{bucket, key, body, {}, room}, reading(bucket)));
    if (!got.found || !got.body_left_out || !got.parts.empty()) {
      if (room > 0) memory_.back().shrink(got.body.size());
      return got;
    }
    memory_.pop_back();
    room = got.object.size;
  }
  return Status(Code::kExhausted, "the object " + key + " changes all the time");
}

Status CopySources::copy(std::vector<Operation>& all, size_t i) {
  const store::Operation::Source from = *std::exchange(all[i].from, std::nullopt);
  DRUMLIN_ASSIGN(auto got, read(from.bucket, from.key, /*body=*/true));
  const bool pinned = from.version != 0;
  if (!got.found || (pinned && got.version != from.version)) {
    all[i] = refuse_at(from.bucket, from.key);
    const auto seen = got.found ? std::optional(got.version) : std::nullopt;
    source_checks_.add({i, i, seen, pinned});
    return {};
  }
  if (got.locked) {
    return {Code::kInvalidArgument, "the object " + from.key +
                                        " is encrypted with a key of the client's: copy it with "
                                        "CopyObject"};
  }
  const bool onto_itself = from.bucket == all[i].bucket && from.key == all[i].key;
  if ((from.moves || onto_itself) && !got.object.attributes.seal.empty()) {
    DRUMLIN_ASSIGN(const encryption::Seal seal, encryption::decode(got.object.attributes.seal));
    all[i].encryption = encryption::request_like(seal);
    all[i].encryption.after_default = !from.moves;
  }
  take_attributes(all[i], got.object.attributes, !from.moves);
  if (from.moves) set_date(all[i], got.object.modified, got.object.expires);
  // The object's ACL was checked only against the rules of the source bucket.
  all[i].from_other_bucket = from.moves && from.bucket != all[i].bucket;
  if (all[i].from_other_bucket) all[i].attributes.acl.clear();
  if (all[i].brings_tags() && !shard::is_namespace(from.bucket)) {
    const Status may = may_read_tags(from);
    // A value shows no tags, but a copy of it in a bucket would.
    const bool drops = may.is(Code::kPermissionDenied) && shard::is_namespace(all[i].bucket);
    if (!drops) DRUMLIN_TRY(may);
    if (drops) all[i].attributes.tags.clear();
  }
  DRUMLIN_TRY(take_bytes(all[i], got));
  Operation check;
  // If two objects swap places, the source is overwritten and must not be deleted.
  if (from.moves && !writes(all, from.bucket, from.key)) check.kind = Kind::kDelete;
  check.bucket = from.bucket;
  check.key = from.key;
  check.when.versions = {got.version};
  source_checks_.add({all.size(), i, got.version, pinned});
  all.push_back(std::move(check));
  return {};
}

// The permission to set them is part of store::access_of().
Status CopySources::may_read_tags(const Operation::Source& from) {
  const store::Call call{deadline(),
                         {call_.access.who, "s3:GetObjectTagging", {}, call_.access.in}};
  return store_.ask(store::GetObject{from.bucket, from.key}, call).status();
}

// Versions are immutable, except "null" while versioning is suspended.
Result<bool> CopySources::may_change(const std::string& bucket, const store::GotObject& got) {
  if (!got.named || got.named->id != 0) return !got.named;
  DRUMLIN_ASSIGN(const auto versioning,
                 store_.ask(store::GetBucketItem{bucket, std::string(shard::kVersioningItem)},
                            store::for_front(deadline())));
  return versioning.value != shard::kVersioningEnabled;
}

Status CopySources::describe(std::vector<Operation>& all, size_t i) {
  Operation& op = all[i];
  DRUMLIN_ASSIGN(const auto got, read(op.bucket, op.key, /*body=*/false));
  const bool pinned = !op.when.versions.empty();
  if (!got.found) {
    all[i] = refuse_at(op.bucket, op.key);
    source_checks_.add({i, i, std::nullopt, pinned});
    return {};
  }
  DRUMLIN_ASSIGN(const bool in_place, may_change(op.bucket, got));
  if (!in_place || adds_versions_) {
    // A move onto itself adds a version with the same owner, list and encryption.
    op.kind = Kind::kPut;
    op.from = {op.bucket, op.key, 0, /*moves=*/true};
    DRUMLIN_TRY(copy(all, i));
    DRUMLIN_ASSIGN(const WallTime now, store_.ask(store::GetTime{}, store::for_front(deadline())));
    if (!all[i].modified) return {};  // the object has gone meanwhile
    // Not by `got`: copy() may have read a newer object.
    set_date(all[i], now, *all[i].modified + std::chrono::milliseconds(all[i].attributes.ttl_ms));
    return {};
  }
  take_attributes(op, got.object.attributes, false);
  if (!pinned) op.when.versions = {got.version};
  source_checks_.add({i, i, got.version, pinned});
  return {};
}

Status CopySources::take_bytes(Operation& to, store::GotObject& got) {
  const bool value = shard::is_namespace(to.bucket);
  if (value && got.object.size > shard::kMaxValueBytes) {
    return {Code::kTooLarge, "the object is too large to be a value of key " + to.key +
                                 ": values have at most 1 MiB"};
  }
  if (got.parts.empty()) {
    to.body = std::move(got.body);
  } else if (value) {
    // Values are always inline: the key-value API and indexes read no chunks.
    std::string bytes;
    for (const shard::ObjectPart& part : got.parts) {
      for (uint64_t at = 0; at < part.size;) {
        DRUMLIN_ASSIGN(
            const Blob piece,
            store_.ask(store::ReadBody{got.shard, part, at, part.size - at, got.data_key}, call()));
        bytes.append(piece.view());
        at += piece.size();
      }
    }
    to.body = Blob(std::move(bytes));
  } else {
    DRUMLIN_TRY(copy_parts(to, got));
  }
  // Values have versions only; S3 clients expect the MD5 of an object's bytes.
  if (value) to.attributes.etag.clear();
  if (!value && to.attributes.etag.empty()) to.attributes.etag = hex(as_view(md5(to.body.view())));
  return {};
}

// Small parts, of which an appended object may have thousands, are copied side by side.
Status CopySources::copy_parts(Operation& to, const store::GotObject& got) {
  std::vector<size_t> with_bytes;
  for (const shard::ObjectPart& part : got.parts) {
    if (part.size > 0) with_bytes.push_back(to.large.size());
    to.large.push_back({part.number, part.checksums, {}});
  }
  if (with_bytes.empty()) return {};
  Status status;
  const auto copy_part = [&](size_t i) {
    if (!status.ok()) return;
    const auto draft = copy_body(to, got, got.parts[with_bytes[i]], /*begins_seal=*/i == 0);
    if (draft.ok()) to.large[with_bytes[i]].draft = *draft;
    if (status.ok()) status = draft.status();
  };
  copy_part(0);
  const bool small = got.object.size / with_bytes.size() <= kUsualBody;
  fan_out(runtime_, "copy parts", with_bytes.size() - 1, small ? kSmallPartsUnderWay : 1,
          [&](size_t i) { copy_part(i + 1); });
  return status;
}

// Copies in chunks of this node's size, several at once.
Result<store::Draft> CopySources::copy_body(Operation& to, const store::GotObject& got,
                                            const shard::ObjectPart& part, bool begins_seal) {
  // All parts of an object are encrypted alike, as the first one that has bytes.
  store::BeginBody begin{to.bucket, to.key, part.number, to.encryption, to.attributes.seal};
  if (begins_seal) begin.seal.reset();
  // Policies cannot name the transaction's own action, so this is authorized as the write.
  const store::Call writing{deadline(), store::access_of(to, call_.access)};
  DRUMLIN_ASSIGN(const store::BegunBody begun, store_.ask(std::move(begin), writing));
  to.attributes.seal = begun.seal;
  drafts_.push_back(begun.draft);
  const uint64_t chunk = begun.chunk_bytes;
  const uint64_t room = std::min(part.size, kChunksUnderWay * chunk);
  DRUMLIN_TRY(store_.ask(store::TakeMemory{call_.access.who.user, room}, call()).status());
  const store::Memory memory(store_, call_.access.who.user, room);
  const auto status = std::make_shared<Status>();
  fan_out(
      runtime_, "copy body", (part.size + chunk - 1) / chunk, kChunksUnderWay,
      [this, status, shard = got.shard, key = got.data_key, part, chunk,
       draft = begun.draft](size_t number) {
        const auto copy_chunk = [&]() -> Status {
          const uint64_t first = number * chunk;
          const uint64_t end = std::min(part.size, first + chunk);
          std::string bytes;
          while (first + bytes.size() < end) {
            const uint64_t at = first + bytes.size();
            DRUMLIN_ASSIGN(const Blob piece,
                           store_.ask(store::ReadBody{shard, part, at, end - at, key}, call()));
            bytes.append(piece.view());
          }
          return store_
              .ask(store::StoreChunk{draft, static_cast<uint32_t>(number), Blob(std::move(bytes))},
                   call())
              .status();
        };
        if (!status->ok()) return;
        const Status copied = copy_chunk();
        if (status->ok()) *status = copied;
      });
  // It was deleted while it was read.
  if (status->is(Code::kNotFound)) return Status(Code::kUnavailable, "the source has changed");
  DRUMLIN_TRY(*status);
  DRUMLIN_TRY(store_.ask(store::FinishBody{begun.draft}, call()).status());
  return begun.draft;
}

}  // namespace drumlin::router
