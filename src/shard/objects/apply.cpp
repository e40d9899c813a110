// Commands on objects.
#include "shard/objects/apply.h"

#include <algorithm>
#include <chrono>

#include "base/search.h"
#include "shard/apply.h"
#include "shard/buckets/metadata_size.h"
#include "shard/buckets/namespaces.h"
#include "shard/buckets/usage.h"
#include "shard/large/apply.h"
#include "shard/large/codec.h"
#include "shard/objects/expiry.h"
#include "shard/objects/kept_versions.h"
#include "shard/objects/object_lock.h"
#include "shard/packs/apply.h"
#include "shard/replication/apply.h"
#include "shard/tiers/apply.h"

namespace drumlin::shard {
namespace {

using Found = FoundObject;

Reply done(uint64_t version) {
  return reply_of(Code::kOk, Detail::kNone, version);
}

Reply unmet(Code code, uint64_t version) {
  return reply_of(code, Detail::kCondition, version);
}

bool matches_something(const Precondition& when) {
  return when.present || !when.etags.empty() || when.size || when.modified ||
         !when.versions.empty() || when.created;
}

uint64_t created_after(const Context& c, const ObjectName& name, const ObjectRecord& before) {
  return c.state.level >= kKeyPrimitives && is_namespace(name.bucket) ? created_of(before) : 0;
}

// A "null" version must not move in lists of versions when its attributes change.
void keep_rank(const Context& c, ObjectRecord& object, uint64_t rank) {
  if (object.id == 0 && c.state.level >= kCapture) object.rank = rank;
}

WallTime whole_seconds(WallTime time) {
  return WallTime(std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()));
}

// Whether `before` counts as replaced now, and not at the date of its successor. An imported
// successor's date is when the source replaced it, unless the dates are out of order.
bool is_backdated(const NewVersion& as, std::optional<WallTime> date, const Found& before) {
  if (!date) return false;
  return as.ages_from_now || !as.source_date || (before && *date < before->modified);
}

}  // namespace

Stored store_inline(Context& c, const ObjectName& name, std::string_view bytes) {
  Stored out{bytes.size(), c.new_inline_body()};
  if (c.state.level >= kKeyPrimitives && is_namespace(name.bucket) &&
      bytes.size() <= kMaxValueInRecord) {
    out.value = bytes;
  } else if (!bytes.empty()) {
    store_pieces(c, out.body, bytes, name.bucket, name.key);
  }
  return out;
}

Status release(Context& c, const Stored& bytes) {
  if (bytes.body.kind != BodyKind::kInline) return release_parts(c, bytes.body);
  return release_inline(c, bytes.body, bytes.size);
}

Reply reply_of(Code code, Detail detail, uint64_t version) {
  Reply reply;
  reply.code = code;
  reply.detail = detail;
  reply.version = version;
  return reply;
}

Result<Found> read_object(const Context& c, const ObjectName& name) {
  DRUMLIN_ASSIGN(const auto bytes, c.rows.get(c.keys.object(name.incarnation, name.key)));
  Found found;
  if (bytes) DRUMLIN_TRY(decode_into(*bytes, "object record", found.emplace()));
  return found;
}

bool holds(const Precondition& when, const ObjectRecord& object) {
  if (when.absent) return false;
  if (!when.etags.empty() && !contains(when.etags, object.attributes.etag)) {
    return false;
  }
  if (contains(when.other_than, object.attributes.etag)) {
    return false;
  }
  if (!when.versions.empty() && !contains(when.versions, object.version)) {
    return false;
  }
  if (when.created && *when.created != created_of(object)) return false;
  if (when.size && *when.size != object.size) return false;
  return !when.modified || whole_seconds(*when.modified) == whole_seconds(object.modified);
}

Reply judge(const Context& c, const Precondition& when, const Found& found) {
  if (!found) {
    return matches_something(when) ? unmet(Code::kNotFound, c.state.last_delete)
                                   : done(c.state.last_delete);
  }
  return holds(when, *found) ? done(found->version)
                             : unmet(Code::kFailedPrecondition, found->version);
}

Result<NewVersion> new_version_at(const Context& c, const std::string& bucket, uint64_t version) {
  DRUMLIN_ASSIGN(const auto row, c.bucket_row(bucket));
  if (!row) return NewVersion{version};
  return NewVersion{version, row->versioning,
                    row->rank_offset != 0 ? version + row->rank_offset : 0};
}

bool may_change(const ObjectRecord& object, Versioning versioning) {
  return versioning == Versioning::kNever ||
         (versioning == Versioning::kSuspended && object.id == 0);
}

Status write_object(Context& c, const ObjectName& name, Found before, ObjectAttributes attributes,
                    const Stored& stored, const NewVersion& as) {
  DRUMLIN_ASSIGN(const uint64_t id,
                 displace_present(c, name, before, as, is_backdated(as, stored.modified, before)));
  Change& change = c.applied.changes.emplace_back();
  change = {.what = Change::What::kObjectWritten,
            .bucket = name.bucket,
            .incarnation = name.incarnation,
            .key = name.key,
            .version = as.version,
            .before = std::move(before),
            .after = {},
            .named = named_by(as, false)};
  ObjectRecord& record = change.after.emplace();
  record.attributes = std::move(attributes);
  DRUMLIN_ASSIGN(const auto row, c.bucket_row(name.bucket));
  if (row && row->retention.days > 0 && record.attributes.lock.mode == ObjectLock::Mode::kNone) {
    record.attributes.lock.mode = row->retention.mode;
    record.attributes.lock.until = retained_until(row->retention, c.date());
  }
  record.size = stored.size;
  record.body = stored.body;
  record.value = stored.value;
  if (change.before) record.created = created_after(c, name, *change.before);
  record.version = as.version;
  record.id = id;
  if (id == 0) record.rank = as.rank;
  note_source(c, name, as, record);
  record.modified = stored.modified.value_or(c.date());
  record.expires = expiry_of(c, record.attributes, stored.modified);
  if (row) await_copies(c, *row, record, /*marker=*/false);
  c.write(c.keys.object(name.incarnation, name.key), record);
  track_expiry(c, name, change.before.get(), &record);
  return {};
}

Status remove_object(Context& c, const ObjectName& name, Found before, const NewVersion& as) {
  c.state.last_delete = c.version();
  const bool backdated = as.source_date && is_backdated(as, as.marked, before);
  DRUMLIN_ASSIGN(const uint64_t id, displace_present(c, name, before, as, backdated));
  Found kept;
  if (as.versioning != Versioning::kNever) {
    DRUMLIN_ASSIGN(kept, add_marker(c, name, id, as));
  }
  const auto marker = named_by(as, true);
  if (!before && !marker) return {};
  if (before) {
    c.rows.remove(c.keys.object(name.incarnation, name.key));
    track_expiry(c, name, &*before, nullptr);
  }
  const auto what = before ? Change::What::kObjectDeleted : Change::What::kMarkerAdded;
  c.applied.changes.push_back({.what = what,
                               .bucket = name.bucket,
                               .incarnation = name.incarnation,
                               .key = name.key,
                               .version = c.version(),
                               .before = std::move(before),
                               .after = {},
                               .named = marker,
                               .aspect = Change::Aspect::kAll,
                               .kept = std::move(kept)});
  return {};
}

void update_metadata(Context& c, const ObjectName& name, ObjectRecord before, ObjectRecord after,
                     const std::optional<NamedVersion>& named, Change::Aspect aspect) {
  // The body is neither taken nor released here, and could not be decrypted with another seal.
  DRUMLIN_CHECK(after.body == before.body && after.size == before.size);
  DRUMLIN_CHECK(after.attributes.seal == before.attributes.seal);
  DRUMLIN_CHECK_EQ(after.id, before.id);
  if (named) keep_rank(c, after, rank_of(before));
  after.created = created_after(c, name, before);
  // Replication can change only the tags and the lock of a copy, so the object needs a new one.
  if (aspect == Change::Aspect::kAll && c.state.level >= kOutdatedCopies) {
    for (CopyReceipt& receipt : after.receipts)
      receipt.buried = !receipt.ids.empty();
  }
  c.write(c.keys.object(name.incarnation, name.key), after);
  track_expiry(c, name, &before, &after);
  const uint64_t version = after.version;
  c.applied.changes.push_back({.what = Change::What::kObjectDescribed,
                               .bucket = name.bucket,
                               .incarnation = name.incarnation,
                               .key = name.key,
                               .version = version,
                               .before = std::move(before),
                               .after = std::move(after),
                               .named = named,
                               .aspect = aspect});
}

namespace {

// Whether a new version can have the id that `source` asks for.
Result<Reply> judge_source(const Context& c, const ObjectName& name, const SourceVersion& source) {
  if (source.id.empty() && !source.null) return done(0);
  DRUMLIN_ASSIGN(const Versioning versioning, versioning_of(c, name.bucket));
  const Reply impossible = unmet(Code::kFailedPrecondition, c.state.last_delete);
  if (versioning != Versioning::kEnabled || (source.null && !source.id.empty())) return impossible;
  if (!source.null) {
    DRUMLIN_ASSIGN(const auto taken,
                   find_source_id(c.rows, c.keys, name.incarnation, name.key, source.id));
    return taken ? impossible : done(0);
  }
  DRUMLIN_ASSIGN(const auto null, find_version(c.rows, c.keys, name.incarnation, name.key, 0));
  if (!null || may_delete(null->version.object.attributes.lock, c.earliest(), false))
    return done(0);
  return reply_of(Code::kPermissionDenied, Detail::kRetained, null->version.object.version);
}

// REQUIRES: judge_source() has allowed it.
Result<NewVersion> new_version_from(const Context& c, const std::string& bucket,
                                    const SourceVersion& source) {
  DRUMLIN_ASSIGN(NewVersion as, new_version(c, bucket));
  if (source.null) as.versioning = Versioning::kSuspended;
  as.marked = source.modified;
  as.source_id = source.id;
  as.source_date = source.modified.has_value();
  return as;
}

// `write(as)` runs unless it would replace a locked version.
template <typename Write>
Result<Reply> unless_locked(const Context& c, const ObjectName& name, const SourceVersion& source,
                            const Found& before, Write&& write) {
  DRUMLIN_ASSIGN(const NewVersion as, new_version_from(c, name.bucket, source));
  DRUMLIN_ASSIGN(const bool locked, replaces_locked(c, name, before, as.versioning));
  if (!locked) return write(as);
  return reply_of(Code::kPermissionDenied, Detail::kRetained,
                  before ? before->version : c.state.last_delete);
}

Result<Reply> put_object(Context& c, const Put& put, const NewVersion& as, Found before,
                         ObjectAttributes attributes, Stored stored) {
  stored.modified = as.marked;
  // The sender's time to live counts from now, and the stored one from the object's date.
  if (stored.modified && attributes.ttl_ms != 0) {
    const int64_t age_ms = to_ms(c.latest_instant() - c.ahead() - *stored.modified);
    attributes.ttl_ms = static_cast<uint64_t>(
        std::max<int64_t>(1, static_cast<int64_t>(attributes.ttl_ms) + age_ms));
  }
  DRUMLIN_TRY(
      write_object(c, ObjectName::of(put), std::move(before), std::move(attributes), stored, as));
  Reply reply = done(c.version());
  reply.named = named_by(as, false);
  return reply;
}

// Writes an object whose body is in the entry.
Result<Reply> put_inline(Context& c, const Put& put, const NewVersion& as, Found before) {
  return put_object(c, put, as, std::move(before), put.attributes,
                    store_inline(c, ObjectName::of(put), put.body));
}

// `write(before, as)` runs if the bucket admits the write and its condition holds.
template <typename Write>
Result<Reply> put_if(Context& c, const PutIf& put, Write&& write) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(put.bucket, put.incarnation, put.epoch));
  if (why != Detail::kNone) return refused(why);
  DRUMLIN_ASSIGN(Found before, read_object(c, ObjectName::of(put)));
  Reply verdict = judge(c, put.when, before);
  if (verdict.code != Code::kOk) return verdict;
  DRUMLIN_ASSIGN(verdict, judge_source(c, ObjectName::of(put), put.source));
  if (verdict.code != Code::kOk) return verdict;
  return unless_locked(c, ObjectName::of(put), put.source, before,
                       [&](const NewVersion& as) { return write(std::move(before), as); });
}

Result<Reply> delete_object(Context& c, const Delete& del, const SourceVersion& source,
                            Found before) {
  DRUMLIN_ASSIGN(const Reply verdict, judge_source(c, ObjectName::of(del), source));
  if (verdict.code != Code::kOk) return verdict;
  const auto remove = [&](const NewVersion& as) -> Result<Reply> {
    DRUMLIN_TRY(remove_object(c, ObjectName::of(del), std::move(before), as));
    Reply reply = done(c.version());
    reply.named = named_by(as, true);
    return reply;
  };
  return unless_locked(c, ObjectName::of(del), source, before, remove);
}

// For a delete that demands an object, and finds none. As at Amazon, "*" fails as a condition.
Reply nothing_to_delete(const Context& c, const Precondition& when) {
  const bool missing = !when.etags.empty() && c.state.level >= kStrictObjectChecks;
  return unmet(missing ? Code::kNotFound : Code::kFailedPrecondition, c.state.last_delete);
}

// Deleting a version that is not there is a success, as for objects.
Result<Reply> delete_version(Context& c, const DeleteIf& del) {
  const ObjectName name = ObjectName::of(del);
  DRUMLIN_ASSIGN(const auto found,
                 find_version(c.rows, c.keys, name.incarnation, name.key, *del.id));
  if (found && !holds(del.when, found->version.object)) {
    return unmet(Code::kFailedPrecondition, found->version.object.version);
  }
  if (!found && del.when.present) return nothing_to_delete(c, del.when);
  if (found) {
    DRUMLIN_ASSIGN(const bool is_old, has_reached_place(c, name, *found, del.place));
    if (!is_old) return unmet(Code::kFailedPrecondition, c.state.last_delete);
  }
  if (del.only_marker) {
    DRUMLIN_ASSIGN(const bool lonely, is_only_marker(c, name, found));
    if (!lonely) return unmet(Code::kFailedPrecondition, c.state.last_delete);
  }
  if (del.behind != 0) {
    DRUMLIN_ASSIGN(const bool hidden, has_rank(c, name, del.behind));
    if (!hidden) return unmet(Code::kFailedPrecondition, c.state.last_delete);
  }
  if (found && !may_delete(found->version.object.attributes.lock, c.earliest(), del.bypasses)) {
    return reply_of(Code::kPermissionDenied, Detail::kRetained, found->version.object.version);
  }
  DRUMLIN_ASSIGN(const auto removed, remove_version(c, name, *del.id));
  DRUMLIN_CHECK_EQ(removed.has_value(), found.has_value());  // may_delete() has seen it
  Reply reply = done(c.version());
  reply.named = removed.value_or(NamedVersion{*del.id, false});
  return reply;
}

}  // namespace

Result<Reply> apply(Context& c, const Put& put) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(put.bucket, put.incarnation, put.epoch));
  if (why != Detail::kNone) return refused(why);
  DRUMLIN_ASSIGN(Found before, read_object(c, ObjectName::of(put)));
  return unless_locked(c, ObjectName::of(put), {}, before, [&](const NewVersion& as) {
    return put_inline(c, put, as, std::move(before));
  });
}

Result<Reply> apply(Context& c, const PutIf& put) {
  return put_if(c, put, [&](Found before, const NewVersion& as) {
    return put_inline(c, put, as, std::move(before));
  });
}

Result<Reply> apply(Context& c, const PutLarge& put) {
  return put_if(c, put, [&](Found before, const NewVersion& as) -> Result<Reply> {
    DRUMLIN_ASSIGN(const bool taken, take_draft(c, put.large));
    if (!taken) return refused(Detail::kNoBody);
    const BodyId body{c.keys.shard(), put.large.number, BodyKind::kLarge, 0};
    const uint64_t size = put.large.clear_size(!put.attributes.seal.empty());
    return put_object(c, put, as, std::move(before), put.attributes, {size, body});
  });
}

Result<Reply> apply(Context& c, const ReplaceMetadata& replace_metadata) {
  return put_if(c, replace_metadata, [&](Found before, const NewVersion& as) -> Result<Reply> {
    if (!before || before->version != replace_metadata.version)
      return refused(Detail::kPartChanged);
    if (!may_change(*before, as.versioning)) return refused(Detail::kKeptVersion);
    ObjectRecord record = *before;
    record.attributes = replace_metadata.attributes;
    record.attributes.seal = before->attributes.seal;  // of the bytes, which stay
    record.attributes.terms = before->attributes.terms;
    record.modified = c.date();
    record.source_date = false;
    record.expires = expiry_of(c, record.attributes);
    record.version = c.version();
    // As at Amazon, a copy of an object onto itself is how it leaves a tier.
    if (std::exchange(record.label, {}) != TierLabel())
      DRUMLIN_TRY(follow_label(c, ObjectName::of(replace_metadata), record));
    update_metadata(c, ObjectName::of(replace_metadata), std::move(*before), std::move(record),
                    named_by(as, false), Change::Aspect::kAll);
    Reply reply = done(c.version());
    reply.named = named_by(as, false);
    return reply;
  });
}

namespace {

// Changes the attributes of a version, or of the present object, in place. `edit(record)` returns
// kNone, or the reason for a refusal.
template <typename Set, typename Edit>
Result<Reply> edit_object(Context& c, const Set& set, Change::Aspect aspect, Edit&& edit) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(set.bucket, set.incarnation, set.epoch));
  if (why != Detail::kNone) return refused(why);
  DRUMLIN_ASSIGN(const Versioning versioning, versioning_of(c, set.bucket));
  std::optional<FoundVersion> found;
  if (set.id) {
    DRUMLIN_ASSIGN(found, find_version(c.rows, c.keys, set.incarnation, set.key, *set.id));
  } else {
    DRUMLIN_ASSIGN(Found present, read_object(c, ObjectName::of(set)));
    if (present) found = FoundVersion{{std::move(*present), false}, std::nullopt};
  }
  if (!found || found->version.marker) return unmet(Code::kNotFound, c.state.last_delete);
  ObjectRecord record = found->version.object;
  const Detail refusal = edit(record);
  if (refusal == Detail::kPartChanged) return refused(refusal);
  if (refusal != Detail::kNone) return reply_of(Code::kPermissionDenied, refusal, record.version);
  DRUMLIN_CHECK(record.body == found->version.object.body && record.id == found->version.object.id);
  record.version = c.version();
  Reply reply = done(c.version());
  if (versioning != Versioning::kNever) reply.named = NamedVersion::of(record, false);
  if (found->rank) {
    keep_rank(c, record, *found->rank);
    KeptVersion kept{record, false};
    if (c.state.level >= kReplacementTimes) kept.replaced = found->version.replaced;
    c.write(c.keys.version(set.incarnation, set.key, *found->rank), kept);
    const uint64_t growth = metadata_size(set.key, record.attributes) -
                            metadata_size(set.key, found->version.object.attributes);
    DRUMLIN_TRY(count_retained(c, set.bucket, set.incarnation, 0, 0, static_cast<int64_t>(growth)));
    c.applied.changes.push_back({.what = Change::What::kVersionDescribed,
                                 .bucket = set.bucket,
                                 .incarnation = set.incarnation,
                                 .key = set.key,
                                 .version = c.version(),
                                 .before = {},
                                 .after = {},
                                 .named = reply.named,
                                 .aspect = aspect,
                                 .kept = record});
  } else {
    update_metadata(c, ObjectName::of(set), std::move(found->version.object), std::move(record),
                    reply.named, aspect);
  }
  return reply;
}

}  // namespace

Result<Reply> apply(Context& c, const SetTags& set) {
  return edit_object(c, set, Change::Aspect::kTags, [&](ObjectRecord& object) {
    if (set.version != 0 && object.version != set.version) return Detail::kPartChanged;
    object.attributes.tags = set.tags;
    return Detail::kNone;
  });
}

Result<Reply> apply(Context& c, const SetAcl& set) {
  return edit_object(c, set, Change::Aspect::kAcl, [&](ObjectRecord& object) {
    if (object.version != set.version) return Detail::kPartChanged;
    object.attributes.acl = set.acl;
    return Detail::kNone;
  });
}

Result<Reply> apply(Context& c, const SetLock& set) {
  return edit_object(c, set, Change::Aspect::kLock, [&](ObjectRecord& object) {
    ObjectLock& lock = object.attributes.lock;
    if (set.of_hold) {
      lock.hold = set.lock.hold;
      lock.hold_was_set = c.state.level >= kChangeFeeds;
      return Detail::kNone;
    }
    if (!may_replace(lock, set.lock, c.earliest(), set.bypasses)) return Detail::kRetained;
    if (c.state.level >= kStrictObjectChecks &&
        !may_change_mode(lock, set.lock, c.earliest(), set.bypasses)) {
      return Detail::kRetained;
    }
    lock.mode = set.lock.mode;
    lock.until = set.lock.until;
    return Detail::kNone;
  });
}

// Parts that were not chosen are deleted with the upload.
Result<Reply> apply(Context& c, const CompleteUpload& complete) {
  return put_if(c, complete, [&](Found before, const NewVersion& as) -> Result<Reply> {
    const std::string row = c.keys.upload(complete.incarnation, complete.key, complete.upload);
    DRUMLIN_ASSIGN(auto upload, c.read<Upload>(row, "upload"));
    if (!upload) return reply_of(Code::kFailedPrecondition, Detail::kNoUpload, 0);
    ObjectParts list;
    std::vector<uint64_t> kept;
    Stored stored;
    for (const ChosenPart& chosen : complete.parts) {
      // Out of order, end_upload() would delete bodies that the object has.
      if (!list.parts.empty() && chosen.number <= list.parts.back().number) {
        return reply_of(Code::kInvalidArgument, Detail::kNone, 0);
      }
      DRUMLIN_ASSIGN(const auto part,
                     c.read<Part>(c.keys.part(complete.upload, chosen.number), "part"));
      if (!part || part->body != chosen.body) return refused(Detail::kPartChanged);
      list.parts.push_back(
          {chosen.number, part->body, part->size, part->chunk_bytes, part->checksums});
      kept.push_back(part->body);
      stored.size += part->size;
    }
    DRUMLIN_TRY(
        end_upload(c, complete.bucket, complete.incarnation, complete.key, complete.upload, kept));
    stored.body = c.new_list_of_parts();
    c.write(c.keys.parts_of_object(stored.body), list);
    ObjectAttributes attributes = std::move(upload->attributes);
    attributes.etag = complete.attributes.etag;
    attributes.checksums = complete.attributes.checksums;
    return put_object(c, complete, as, std::move(before), std::move(attributes), stored);
  });
}

// Deleting an object that does not exist is a success, too, and has a version: it is ordered like
// any write.
Result<Reply> apply(Context& c, const Delete& del) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(del.bucket, del.incarnation, del.epoch));
  if (why != Detail::kNone) return refused(why);
  DRUMLIN_ASSIGN(Found before, read_object(c, ObjectName::of(del)));
  return delete_object(c, del, {}, std::move(before));
}

// A missing object meets every condition except `present`: the client wants it deleted anyway.
Result<Reply> apply(Context& c, const DeleteIf& del) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(del.bucket, del.incarnation, del.epoch));
  if (why != Detail::kNone) return refused(why);
  if (del.id) return delete_version(c, del);
  DRUMLIN_ASSIGN(Found before, read_object(c, ObjectName::of(del)));
  if (!before && (del.when.present || del.when.created)) return nothing_to_delete(c, del.when);
  if (before && !holds(del.when, *before)) {
    return unmet(Code::kFailedPrecondition, before->version);
  }
  return delete_object(c, del, del.source, std::move(before));
}

}  // namespace drumlin::shard
