// Commands on the catalogue's bucket records. The record decides, and the partitions' rows follow
// (apply_rows.cpp). A command that arrives late, twice, or from a second driver has no effect.
#include "shard/apply.h"
#include "shard/buckets/kept_quotas.h"
#include "shard/buckets/namespaces.h"
#include "shard/codec.h"

namespace drumlin::shard {
namespace {

// The cluster's own namespaces belong to root, and are in its count, but not in its limit.
Result<bool> fits_limit(Context& c, const CreateBucket& create, uint64_t owned) {
  if (owned < create.most || c.state.level < kUncountedInternals) return owned < create.most;
  if (is_internal(create.name)) return true;
  const std::string internal = c.keys.record(kInternalMark);
  const auto cursor = c.rows.cursor(internal, Keys::after_prefix(internal));
  for (; cursor->valid() && owned > 0; cursor->next()) {
    DRUMLIN_ASSIGN(const BucketRecord record,
                   decode_value<BucketRecord>(cursor->value(), "bucket"));
    if (record.owner == create.owner) --owned;
  }
  DRUMLIN_TRY(cursor->status());
  return owned < create.most;
}

// Backups are counted separately, so that one user's consumer groups cannot block backups.
bool exceeds_declaration_limits(const BucketRecord& bucket) {
  size_t backups = 0;
  size_t others = 0;
  for (const std::string& name : consumers_of(bucket))
    ++(name.starts_with(kBackupConsumer) ? backups : others);
  return backups > kMaxConsumers || others > kMaxConsumers ||
         indexes_of(bucket).size() > kMaxIndexes;
}

Reply with(Code code, std::optional<BucketRecord> bucket = std::nullopt) {
  Reply reply;
  reply.code = code;
  reply.bucket = std::move(bucket);
  return reply;
}

// The other site may have used any smaller number, and nodes cache buckets by these numbers.
uint64_t first_unused(const Context& c) {
  return c.state.site.has_changed_hands() ? c.version() : 0;
}

bool same_incarnation(const std::optional<BucketRecord>& record, uint64_t incarnation) {
  return record && record->incarnation == incarnation;
}

Result<std::optional<BucketRecord>> read_record(const Context& c, const std::string& name) {
  return c.read<BucketRecord>(c.keys.record(name), "bucket record");
}
void write_record(Context& c, const BucketRecord& record) {
  c.write(c.keys.record(record.name), record);
}

Result<BucketCount> read_count(const Context& c, uint64_t owner) {
  DRUMLIN_ASSIGN(const auto count,
                 c.read<BucketCount>(c.keys.bucket_count(owner), "count of buckets"));
  return count.value_or(BucketCount());
}
void write_count(Context& c, uint64_t owner, const BucketCount& count) {
  c.write(c.keys.bucket_count(owner), count);
}

Result<bool> user_exists(const Context& c, uint64_t id) {
  if (id == kRootUser) return true;
  DRUMLIN_ASSIGN(const auto bytes, c.rows.get(c.keys.user(id)));
  return bytes.has_value();
}

// A bucket is visible from its activation until its removal is decided.
void add_bucket_change(Context& c, Change::What what, const BucketRecord& bucket) {
  c.applied.changes.push_back({.what = what,
                               .bucket = bucket.name,
                               .incarnation = bucket.incarnation,
                               .key = {},
                               .version = c.index(),
                               .before = {},
                               .after = {}});
}

}  // namespace

Result<Reply> apply(Context& c, const CreateBucket& create) {
  DRUMLIN_ASSIGN(const bool owner_exists, user_exists(c, create.owner));
  if (!owner_exists) return with(Code::kPermissionDenied);
  DRUMLIN_ASSIGN(auto found, read_record(c, create.name));
  if (found && found->owner != create.owner) {
    // Another owner's bucket: it exists, or is being created or deleted.
    return with(found->state == BucketState::kActive ? Code::kPermissionDenied : Code::kAborted,
                found);
  }
  if (found) {
    switch (found->state) {
      case BucketState::kCreating: {  // another driver began: join it
        Reply joined = with(Code::kOk, found);
        if (c.state.level >= kJoinedCreations) joined.detail = Detail::kConflict;
        return joined;
      }
      case BucketState::kActive:
        return with(Code::kAlreadyExists, found);
      default:
        return with(Code::kAborted, found);
    }
  }
  if (create.partitions == 0) return with(Code::kInvalidArgument);
  DRUMLIN_ASSIGN(const BucketCount count, read_count(c, create.owner));
  DRUMLIN_ASSIGN(const bool fits, fits_limit(c, create, count.buckets));
  if (!fits) {
    probe(c.probes, "shard.too_many_buckets");
    return with(Code::kTooLarge);
  }
  write_count(c, create.owner, {count.buckets + 1});
  BucketRecord made;
  made.name = create.name;
  made.incarnation = std::max(c.index(), first_unused(c));
  made.partitions = create.partitions;
  made.epoch = 1;
  made.state = BucketState::kCreating;
  made.created = c.date();
  made.owner = create.owner;
  made.configuration = create.settings;
  DRUMLIN_TRY(take_kept_quota(c, made));
  write_record(c, made);
  return with(Code::kOk, made);
}

Result<Reply> apply(Context& c, const ActivateBucket& activate) {
  DRUMLIN_ASSIGN(auto found, read_record(c, activate.name));
  if (!same_incarnation(found, activate.incarnation)) return with(Code::kAborted, found);
  if (found->state == BucketState::kCreating && activate.renews) {
    found->incarnation = std::max(c.index(), first_unused(c));
    write_record(c, *found);
  } else if (found->state == BucketState::kCreating) {
    found->state = BucketState::kActive;
    write_record(c, *found);
    add_bucket_change(c, Change::What::kBucketCreated, *found);
  }
  return with(Code::kOk, found);
}

Result<Reply> apply(Context& c, const BeginOwnedDelete& begin) {
  DRUMLIN_ASSIGN(auto found, read_record(c, begin.name));
  if (found && found->owner != begin.owner) return with(Code::kPermissionDenied, found);
  return apply(c, BeginDelete{begin.name});
}

Result<Reply> apply(Context& c, const BeginDelete& begin) {
  DRUMLIN_ASSIGN(auto found, read_record(c, begin.name));
  if (!found) return with(Code::kNotFound);
  switch (found->state) {
    case BucketState::kActive:
      found->state = BucketState::kDeleting;
      write_record(c, *found);
      return with(Code::kOk, found);
    case BucketState::kDeleting:  // join
      return with(Code::kOk, found);
    default:
      return with(Code::kAborted, found);
  }
}

Result<Reply> apply(Context& c, const DecideDelete& decide) {
  DRUMLIN_ASSIGN(auto found, read_record(c, decide.name));
  if (!found) return with(Code::kNotFound);
  if (!same_incarnation(found, decide.incarnation)) return with(Code::kAborted, found);
  if (found->state == BucketState::kDeleting && found->epoch == decide.epoch) {
    if (decide.remove) {
      found->state = BucketState::kRemoving;
      add_bucket_change(c, Change::What::kBucketDeleted, *found);
    } else {
      found->state = BucketState::kReopening;
      found->epoch = std::max(found->epoch + 1, first_unused(c));
    }
    write_record(c, *found);
    return with(Code::kOk, found);
  }
  // If another driver has decided this same attempt, its decision stands.
  const bool removing = found->state == BucketState::kRemoving && found->epoch == decide.epoch;
  const bool is_next =
      first_unused(c) == 0 ? found->epoch == decide.epoch + 1 : found->epoch > decide.epoch;
  const bool reopening = found->state == BucketState::kReopening && is_next;
  return with(removing || reopening ? Code::kOk : Code::kAborted, found);
}

Result<Reply> apply(Context& c, const Configure& configure) {
  DRUMLIN_ASSIGN(auto found, read_record(c, configure.name));
  if (!found) return with(Code::kNotFound);
  if (!same_incarnation(found, configure.incarnation) || found->epoch != configure.epoch ||
      found->state != BucketState::kActive) {
    return with(Code::kAborted, found);
  }
  // A locked version must not be replaced by another "null" one.
  const bool locked = !found->setting(kObjectLockItem).empty();
  const bool loses =
      locked && (configure.item == kObjectLockItem   ? configure.value.empty()
                 : configure.item == kVersioningItem ? configure.value != kVersioningEnabled
                                                     : false);
  const bool lacks =
      configure.item == kObjectLockItem && found->versioning() != Versioning::kEnabled;
  // Replication tells versions apart by their ids.
  const bool replicates = !found->setting(kReplicationItem).empty();
  const bool unversioned =
      configure.item == kReplicationItem
          ? !configure.value.empty() && found->versioning() != Versioning::kEnabled
          : replicates && configure.item == kVersioningItem &&
                configure.value != kVersioningEnabled;
  if (loses || lacks || unversioned) return with(Code::kFailedPrecondition, found);
  std::erase_if(found->configuration,
                [&](const auto& item) { return item.first == configure.item; });
  if (!configure.value.empty()) found->configuration.emplace_back(configure.item, configure.value);
  if (configure.declares && exceeds_declaration_limits(*found)) {
    Reply reply = with(Code::kTooLarge);
    reply.message = "a bucket has at most 64 consumers and 20 indexes: delete one first";
    return reply;
  }
  found->epoch = std::max(found->epoch + 1, first_unused(c));
  found->state = BucketState::kReopening;
  write_record(c, *found);
  return with(Code::kOk, found);
}

Result<Reply> apply(Context& c, const FinishRemove& finish) {
  DRUMLIN_ASSIGN(auto found, read_record(c, finish.name));
  if (!found) return with(Code::kNotFound);
  if (!same_incarnation(found, finish.incarnation) || found->state != BucketState::kRemoving) {
    return with(Code::kAborted, found);
  }
  DRUMLIN_ASSIGN(const BucketCount count, read_count(c, found->owner));
  if (count.buckets == 0) return Status(Code::kCorrupt, "a bucket that was not counted");
  write_count(c, found->owner, {count.buckets - 1});
  DRUMLIN_TRY(keep_quota(c, *found));
  c.rows.remove(c.keys.record(finish.name));
  return with(Code::kOk);
}

Result<Reply> apply(Context& c, const FinishReopen& finish) {
  DRUMLIN_ASSIGN(auto found, read_record(c, finish.name));
  if (!found) return with(Code::kNotFound);
  if (!same_incarnation(found, finish.incarnation) || found->epoch != finish.epoch) {
    return with(Code::kAborted, found);
  }
  if (found->state == BucketState::kReopening) {
    found->state = BucketState::kActive;
    write_record(c, *found);
  }
  return with(Code::kOk, found);
}

}  // namespace drumlin::shard
