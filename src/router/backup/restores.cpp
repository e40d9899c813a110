// Answers the requests of restores: see backups.h.
#include <algorithm>
#include <set>
#include "base/hash/digest.h"
#include "router/ask_shard.h"
#include "router/backup/backups.h"
#include "router/backup/restore_drafts.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::router {
namespace {

Status create_for_restore(const BackupCall& c, const shard::BucketRecord& saved) {
  store::Call as_owner = c.call;
  as_owner.access.who.user = saved.owner;
  return c.buckets.create(saved.name, as_owner, std::min(saved.partitions, c.shards.shards()));
}

// Refuses objects that no client could read afterwards. One object is enough for each key of the
// ring.
Status check_keys(const BackupCall& c, const backup::WriteVersions& request) {
  std::set<std::string> tried;
  for (const auto& item : request.items) {
    const std::string& text = item.version.object.attributes.seal;
    if (text.empty()) continue;
    DRUMLIN_ASSIGN(const encryption::Seal seal, encryption::decode(text));
    if (seal.kind == encryption::Kind::kCustomer || !tried.insert(seal.wrapper).second) continue;
    const Status opened = c.encryptor.open(seal, {}, c.call.deadline).status();
    if (!opened.ok())
      return opened.with_context("this cluster needs the encryption keys of the saved one for " +
                                 item.version.key);
  }
  return {};
}

// Paused, because a restore for a test must not write to the destinations of the saved cluster. A
// remote of this cluster stays as it is.
Result<backup::Nothing> restore_remotes(const BackupCall& c, const backup::WriteVersions& request) {
  for (const auto& item : request.items) {
    DRUMLIN_ASSIGN(shard::Remote remote, shard::decode_remote(item.version.body));
    if (remote.removed) continue;
    remote.paused = true;
    store::PutObject put{request.partition.bucket, item.version.key, {}, Blob(encode(remote)), {}};
    put.terms.when.absent = true;
    const store::Call own{c.call.deadline, {auth::Principal::root(), "drumlin:Serve"}};
    DRUMLIN_TRY(c.store.ask(std::move(put), own).status());
  }
  return backup::Nothing{};
}

}  // namespace

Result<backup::Nothing> serve(const BackupCall& c, const backup::WriteUsers& request) {
  DRUMLIN_ASSIGN(
      const shard::Reply reply,
      c.shards.write(0, command_of(shard::RestoreUsers{request.table}), c.call.deadline));
  if (reply.code != Code::kOk) return Status(reply.code, reply.message);
  return backup::Nothing{};
}

Result<shard::BucketRecord> serve(const BackupCall& c, const backup::BeginBucket& request) {
  const shard::BucketRecord& saved = request.bucket;
  const auto there = c.buckets.get(saved.name, c.call.deadline);
  if (there.ok() && there->owner != saved.owner) {
    return Status(Code::kFailedPrecondition,
                  "it exists with another owner: delete it, or restore it under another name");
  }
  const Status made = create_for_restore(c, saved);
  if (!made.is(Code::kAlreadyExists)) DRUMLIN_TRY(made);
  DRUMLIN_ASSIGN(shard::BucketRecord now, c.buckets.get(saved.name, c.call.deadline));
  // A cluster keeps its own key for encryption: existing versions are skipped.
  if (shard::is_internal(saved.name)) return now;
  const std::string_view mark = now.setting(backup::kRestoreItem);
  if (mark == request.restore + std::string(backup::kRestored)) return now;
  if (mark != request.restore) {
    DRUMLIN_ASSIGN(const auto objects,
                   c.store.ask(store::ListObjects{saved.name, {}, {}, {}, false, 1}, c.call));
    // A new bucket may have the quota of a deleted one.
    const size_t inherited = now.setting(shard::kQuotaItem).empty() ? 0 : 1;
    if (!objects.items.empty() || now.configuration.size() > inherited) {
      return Status(Code::kFailedPrecondition,
                    "it exists and is in use: delete it, restore it under another name, or use a "
                    "new cluster");
    }
    DRUMLIN_TRY(
        serve(c, backup::SetItem{saved.name, std::string(backup::kRestoreItem), request.restore})
            .status());
  }
  const std::string item(shard::kVersioningItem);
  return c.buckets.set({saved.name, item, std::string(saved.setting(item))}, c.call.deadline);
}

Result<backup::Nothing> serve(const BackupCall& c, const backup::SetItem& request) {
  const auto done =
      c.store.ask(store::Configure{request.bucket, request.item, request.value}, c.call);
  if (done.is(Code::kAborted)) return Status(Code::kUnavailable, done.status().message());
  DRUMLIN_TRY(done.status());
  return backup::Nothing{};
}

Result<backup::Draft> serve(const BackupCall& c, const backup::BeginDraft& request) {
  const backup::Partition& in = request.partition;
  const shard::BeginBody begin{in.bucket, in.incarnation, UINT64_MAX, c.origin.node.value(),
                               c.origin.boot};
  const BodyPins::Lookup lookup = c.pins.begin_lookup(c.shard_of(in));
  DRUMLIN_ASSIGN(const shard::Reply reply,
                 c.shards.write(c.shard_of(in), command_of(begin), c.call.deadline));
  if (reply.code != Code::kOk) return Status(Code::kAborted, "the bucket was deleted");
  c.drafts.keep(lookup, reply.version);
  return backup::Draft{reply.version};
}

Result<backup::Nothing> serve(const BackupCall& c, const backup::WriteChunk& request) {
  const uint32_t shard = c.shard_of(request.partition);
  c.drafts.keep(c.pins.begin_lookup(shard), request.body);
  DRUMLIN_TRY(c.chunks.store(std::make_shared<QuorumWriter::Body>(), c.shards.leader(shard),
                             {{shard, request.body, request.number},
                              crc32c(request.bytes),
                              Blob(request.bytes),
                              request.label,
                              request.chunk_bytes},
                             c.call.deadline));
  return backup::Nothing{};
}

Result<backup::Nothing> serve(const BackupCall& c, const backup::FinishDraft& request) {
  const uint32_t shard = c.shard_of(request.partition);
  c.drafts.keep(c.pins.begin_lookup(shard), request.body.number);
  DRUMLIN_TRY(c.chunks.finish(std::make_shared<QuorumWriter::Body>(), c.shards.leader(shard), shard,
                              request.body, c.call.deadline));
  return backup::Nothing{};
}

Result<backup::Nothing> serve(const BackupCall& c, const backup::WriteVersions& request) {
  if (request.partition.bucket == shard::kRemotesBucket) return restore_remotes(c, request);
  DRUMLIN_TRY(check_keys(c, request));
  const backup::Partition& in = request.partition;
  shard::Batch batch;
  std::set<uint64_t> drafts;
  for (const auto& item : request.items) {
    const shard::ObjectRecord& object = item.version.object;
    const bool marker = item.version.what == backup::Version::What::kMarker;
    batch.operations.push_back(
        {.kind = marker ? shard::Operation::Kind::kDelete : shard::Operation::Kind::kPut,
         .bucket = in.bucket,
         .incarnation = in.incarnation,
         .epoch = UINT64_MAX,
         .key = item.version.key,
         .when = {},
         .attributes = object.attributes,
         .body = item.version.body,
         .large = item.large,
         .modified = object.modified,
         .restored = shard::RestoredVersion{shard::rank_of(object), object.id == 0,
                                            object.source_id, object.source_date},
         .extends = item.extends});
    // Of all receipts only these stay: such a marker would delete what the destination should keep.
    for (const shard::CopyReceipt& receipt : object.receipts) {
      if (marker && receipt.skipped)
        batch.operations.back().restored->skipped_at.push_back(receipt.remote);
    }
    for (const shard::LargePiece& piece : item.large) {
      if (piece.body.size > 0 && !drafts.insert(piece.body.number).second)
        return Status(Code::kInvalidArgument, "a draft is named twice");
    }
  }
  const uint32_t shard = c.shard_of(in);
  const auto skips = [](const shard::Operation& op) { return !op.restored->skipped_at.empty(); };
  if (std::ranges::any_of(batch.operations, skips)) {
    DRUMLIN_ASSIGN(const bool can_skip,
                   has_reached_level(c.shards, shard, shard::kRestoredSkips, c.call.deadline));
    for (shard::Operation& op : batch.operations) {
      if (!can_skip) op.restored->skipped_at.clear();
    }
  }
  DRUMLIN_ASSIGN(const shard::Reply reply,
                 c.shards.write(shard, command_of(std::move(batch)), c.call.deadline));
  if (reply.results.size() != request.items.size())
    return Status(Code::kUnavailable, "the shard has refused the versions");
  // The leader drops the drafts of versions that were there already.
  for (const uint64_t draft : drafts)
    c.drafts.end(shard, draft);
  for (const shard::OperationResult& result : reply.results) {
    if (result.code != Code::kOk) return Status(Code::kAborted, "the bucket or a draft is gone");
  }
  return backup::Nothing{};
}

}  // namespace drumlin::router
