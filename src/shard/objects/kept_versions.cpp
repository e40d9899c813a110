#include "shard/objects/kept_versions.h"

#include "shard/backups/apply.h"
#include "shard/buckets/metadata_size.h"
#include "shard/buckets/usage.h"
#include "shard/objects/expiry.h"
#include "shard/objects/object_lock.h"
#include "shard/replication/apply.h"
#include "shard/tiers/apply.h"

namespace drumlin::shard {
namespace {

std::string row_of(const Context& c, const ObjectName& name, uint64_t rank) {
  return c.keys.version(name.incarnation, name.key, rank);
}

// `sign`: 1 if the row of a noncurrent version or a marker is added, -1 if it is removed.
Status count_kept(Context& c, const ObjectName& name, const KeptVersion& kept, int64_t sign) {
  const uint64_t metadata = metadata_size(name.key, kept.object.attributes);
  return count_retained(c, name.bucket, name.incarnation, kept.marker ? 0 : sign,
                        sign * static_cast<int64_t>(kept.object.size),
                        sign * static_cast<int64_t>(metadata));
}

Status add_kept(Context& c, const ObjectName& name, const KeptVersion& kept) {
  const ObjectRecord& object = kept.object;
  DRUMLIN_CHECK(!kept.marker || object.size == 0, "drop_kept() releases no body of a marker");
  const uint64_t rank = rank_of(object);
  c.write(row_of(c, name, rank), kept);
  if (object.id == 0) {
    std::string where;
    Writer(where).u64(rank);
    c.rows.put(c.keys.null_version(name.incarnation, name.key), std::move(where));
  }
  return count_kept(c, name, kept, 1);
}

void remember_source(Context& c, const ObjectName& name, const ObjectRecord& object) {
  std::string id;
  Writer(id).u64(object.id);
  c.rows.put(c.keys.source_id(name.incarnation, name.key, object.source_id), std::move(id));
}

void forget_source(Context& c, const ObjectName& name, const ObjectRecord& object) {
  if (object.source_id.empty()) return;
  c.rows.remove(c.keys.source_id(name.incarnation, name.key, object.source_id));
}

Status drop_kept(Context& c, const ObjectName& name, const FoundVersion& found) {
  const ObjectRecord& object = found.version.object;
  if (!found.version.marker) DRUMLIN_TRY(retire(c, name, object));
  DRUMLIN_TRY(count_kept(c, name, found.version, -1));
  c.rows.remove(row_of(c, name, *found.rank));
  forget_source(c, name, object);
  if (object.id == 0) c.rows.remove(c.keys.null_version(name.incarnation, name.key));
  return {};
}

}  // namespace

Result<Versioning> versioning_of(const Context& c, const std::string& bucket) {
  DRUMLIN_ASSIGN(const auto row, c.bucket_row(bucket));
  return row ? row->versioning : Versioning::kNever;
}

std::optional<NamedVersion> named_by(const NewVersion& as, bool marker) {
  if (as.versioning == Versioning::kNever) return std::nullopt;
  return NamedVersion{as.id(), marker, as.source_id};
}

Result<bool> replaces_locked(const Context& c, const ObjectName& name, const FoundObject& before,
                             Versioning versioning) {
  if (versioning == Versioning::kEnabled || c.state.level < kLockedNulls) return false;
  const auto is_locked = [&](const ObjectRecord& object) {
    return !may_delete(object.attributes.lock, c.earliest(), /*bypasses=*/false);
  };
  if (before && before->id == 0) return is_locked(*before);
  if (versioning == Versioning::kNever) return false;
  DRUMLIN_ASSIGN(const auto null, find_version(c.rows, c.keys, name.incarnation, name.key, 0));
  return null && is_locked(null->version.object);
}

Result<uint64_t> displace_present(Context& c, const ObjectName& name, const FoundObject& before,
                                  const NewVersion& as, bool backdated) {
  const uint64_t id = as.id();
  // Two versions would have the same id if both are "null", or if a batch writes the key twice.
  // Then the later one replaces the earlier one. No client has read the earlier one of a batch.
  const bool replaces = before && before->id == id;
  const bool may_be_kept = as.versioning == Versioning::kSuspended || !c.applied.changes.empty();
  if (as.versioning != Versioning::kNever && !replaces && may_be_kept) {
    DRUMLIN_ASSIGN(const auto same, find_version(c.rows, c.keys, name.incarnation, name.key, id));
    if (same) DRUMLIN_TRY(drop_kept(c, name, *same));
  }
  if (!before) return id;
  if (as.versioning == Versioning::kNever || replaces) {
    DRUMLIN_TRY(retire(c, name, *before));
    forget_source(c, name, *before);
  } else {
    // The successor may be deleted, and the next one may be a renamed object with an old date.
    const bool dated = (backdated && c.state.level >= kSafeExpiry) ||
                       (!as.source_date && c.state.level >= kReplacementTimes);
    DRUMLIN_TRY(add_kept(c, name, {*before, false, dated ? c.date() : WallTime()}));
  }
  return id;
}

void note_source(Context& c, const ObjectName& name, const NewVersion& as, ObjectRecord& object) {
  object.source_date = as.source_date;
  if (as.source_id.empty()) return;
  DRUMLIN_CHECK(object.id != 0, "a null version has no other id");
  object.source_id = as.source_id;
  remember_source(c, name, object);
}

Result<ObjectRecord> add_marker(Context& c, const ObjectName& name, uint64_t id,
                                const NewVersion& as) {
  DRUMLIN_CHECK(as.versioning != Versioning::kNever, "a marker in a bucket without versions");
  DRUMLIN_CHECK_EQ(id, as.id());
  KeptVersion marker;
  marker.marker = true;
  marker.object.id = id;
  marker.object.version = as.version;
  if (id == 0) marker.object.rank = as.rank;
  marker.object.modified = as.marked.value_or(c.date());
  note_source(c, name, as, marker.object);
  DRUMLIN_ASSIGN(const auto row, c.bucket_row(name.bucket));
  for (const std::string& remote : as.skipped_at)
    marker.object.receipts.push_back({.remote = remote, .skipped = true});
  if (row) await_copies(c, *row, marker.object, /*marker=*/true);
  DRUMLIN_TRY(add_kept(c, name, marker));
  return marker.object;
}

Result<std::optional<NamedVersion>> remove_version(Context& c, const ObjectName& name,
                                                   uint64_t id) {
  DRUMLIN_ASSIGN(auto found, find_version(c.rows, c.keys, name.incarnation, name.key, id));
  if (!found) return std::optional<NamedVersion>();
  const NamedVersion removed = NamedVersion::of(found->version.object, found->version.marker);
  DRUMLIN_TRY(note_removal(c, name, found->version));
  const auto add_change = [&](FoundObject was, FoundObject is) {
    c.applied.changes.push_back({.what = Change::What::kVersionDeleted,
                                 .bucket = name.bucket,
                                 .incarnation = name.incarnation,
                                 .key = name.key,
                                 .version = c.version(),
                                 .before = std::move(was),
                                 .after = std::move(is),
                                 .named = removed});
  };
  FoundObject before;
  if (found->rank) {
    DRUMLIN_TRY(drop_kept(c, name, *found));
    DRUMLIN_ASSIGN(const auto present, read_object(c, name));
    if (present) {
      add_change({}, {});
      return std::optional(removed);
    }
  } else {
    DRUMLIN_CHECK(!removed.marker, "a marker is never the present object");
    before = std::move(found->version.object);
    DRUMLIN_TRY(retire(c, name, *before));
    forget_source(c, name, *before);
    c.rows.remove(c.keys.object(name.incarnation, name.key));
    c.state.last_delete = c.version();
  }
  FoundObject after;
  DRUMLIN_ASSIGN(auto latest, latest_kept(c.rows, c.keys, name.incarnation, name.key));
  if (latest && !latest->version.marker) {
    DRUMLIN_CHECK(latest->rank.has_value());
    DRUMLIN_TRY(count_kept(c, name, latest->version, -1));
    after = std::move(latest->version.object);
    // A client that uncovers a version wants to keep it, so its time to live ends.
    after->attributes.ttl_ms = 0;
    after->expires = {};
    c.rows.remove(row_of(c, name, *latest->rank));
    if (after->id == 0) c.rows.remove(c.keys.null_version(name.incarnation, name.key));
    c.write(c.keys.object(name.incarnation, name.key), *after);
  }
  track_expiry(c, name, before ? &*before : nullptr, after ? &*after : nullptr);
  add_change(std::move(before), std::move(after));
  return std::optional(removed);
}

Status replace_version(Context& c, const ObjectName& name, const std::optional<FoundVersion>& old,
                       const KeptVersion* version, bool present) {
  const std::string row = c.keys.object(name.incarnation, name.key);
  if (old) {
    const ObjectRecord& object = old->version.object;
    c.rows.remove(old->rank ? row_of(c, name, *old->rank) : row);
    if (old->rank) DRUMLIN_TRY(count_kept(c, name, old->version, -1));
    if (old->rank && object.id == 0) c.rows.remove(c.keys.null_version(name.incarnation, name.key));
    if (!object.source_id.empty()) {
      // A later version, which is published first, may have taken the source's id over.
      DRUMLIN_ASSIGN(const auto owner,
                     find_source_id(c.rows, c.keys, name.incarnation, name.key, object.source_id));
      if (owner == object.id) forget_source(c, name, object);
    }
    if (!old->version.marker && (version == nullptr || version->object.body != object.body))
      DRUMLIN_TRY(release_after_readers(c, name.incarnation, object));
  }
  if (version == nullptr) return {};
  const bool same_body = old && old->version.object.body == version->object.body;
  if (version->object.label != (same_body ? old->version.object.label : TierLabel()))
    DRUMLIN_TRY(follow_label(c, name, version->object));
  if (!version->object.source_id.empty()) remember_source(c, name, version->object);
  if (!present) return add_kept(c, name, *version);
  DRUMLIN_ASSIGN(const FoundObject other, read_object(c, name));
  if (other) DRUMLIN_TRY(add_kept(c, name, {*other}));
  c.write(row, version->object);
  return {};
}

void rewrite_version(Context& c, const ObjectName& name, const FoundVersion& found) {
  if (found.rank) {
    c.write(row_of(c, name, *found.rank), found.version);
  } else {
    c.write(c.keys.object(name.incarnation, name.key), found.version.object);
  }
}

Result<bool> has_rank(const Context& c, const ObjectName& name, uint64_t rank) {
  DRUMLIN_ASSIGN(const FoundObject present, read_object(c, name));
  if (present && rank_of(*present) == rank) return true;
  DRUMLIN_ASSIGN(const auto kept, c.rows.get(row_of(c, name, rank)));
  return kept.has_value();
}

Result<bool> has_reached_place(const Context& c, const ObjectName& name, const FoundVersion& found,
                               uint32_t place) {
  if (place == 0) return true;
  if (!found.rank) return false;
  // Without a present object, the first row is the current version: a delete marker.
  DRUMLIN_ASSIGN(const FoundObject present, read_object(c, name));
  uint32_t newer = present ? 1 : 0;
  const auto cursor =
      c.rows.cursor(c.keys.versions_of(name.incarnation, name.key), row_of(c, name, *found.rank));
  for (; newer < place && cursor->valid(); cursor->next())
    ++newer;
  DRUMLIN_TRY(cursor->status());
  return newer == place;
}

Result<bool> is_only_marker(const Context& c, const ObjectName& name,
                            const std::optional<FoundVersion>& found) {
  if (!found || !found->version.marker) return false;
  const std::string rows = c.keys.versions_of(name.incarnation, name.key);
  const auto cursor = c.rows.cursor(rows, Keys::after_prefix(rows));
  if (cursor->valid()) cursor->next();
  DRUMLIN_TRY(cursor->status());
  if (cursor->valid()) return false;
  DRUMLIN_ASSIGN(const FoundObject present, read_object(c, name));
  return !present;
}

}  // namespace drumlin::shard
