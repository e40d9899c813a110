#include "shard/backups/apply.h"
#include "shard/apply.h"
#include "shard/objects/versions.h"
#include "shard/site/feed.h"
#include "shard/users/apply.h"

namespace drumlin::shard {

namespace {

Status hold(Context& c, uint64_t incarnation, ObjectRecord object) {
  const std::string row = c.keys.held(incarnation, object.body);
  const std::string seal = std::move(object.attributes.seal);
  object.attributes = {};
  object.attributes.seal = seal;  // the size of its chunks depends on it
  // A fail-back that undoes an append gives a held body to an object again. The row owns it once.
  if (c.state.level >= kPins && object.body.kind != BodyKind::kInline) {
    DRUMLIN_ASSIGN(const auto held, c.read<ObjectRecord>(row, "held body"));
    if (held) object.version = std::max(object.version, held->version);
    c.write(row, object);
    return held ? release(c, {object.body_bytes(), object.body}) : Status();
  }
  c.rows.insert(row, encode_value(object));
  return {};
}

}  // namespace

Status retire(Context& c, const ObjectName& name, const ObjectRecord& object) {
  DRUMLIN_ASSIGN(const auto row, c.bucket_row(name.bucket));
  const bool needed = row && row->capture.backed_up && object.version > row->capture.saved;
  // The site feed has a small value in its own row.
  const bool for_standby = standby_needs(c.state.site, object) && object.body_bytes() > 0;
  if ((!needed && !for_standby) || object.size == 0)
    return release_after_readers(c, name.incarnation, object);
  return hold(c, name.incarnation, object);
}

Status release_after_readers(Context& c, uint64_t incarnation, const ObjectRecord& object) {
  // The answer to a query has all of an inline body.
  if (c.state.level < kPins || object.body.kind == BodyKind::kInline || object.size == 0)
    return release(c, {object.body_bytes(), object.body});
  ObjectRecord held = object;
  held.version = kOnlyForReaders;
  c.applied.held_for_readers = true;
  return hold(c, incarnation, std::move(held));
}

Result<Reply> apply(Context& c, const ReleaseHeld& command) {
  for (const BodyId& body : command.bodies) {
    const std::string row = c.keys.held(command.incarnation, body);
    DRUMLIN_ASSIGN(const auto held, c.read<ObjectRecord>(row, "held body"));
    if (!held) continue;
    DRUMLIN_TRY(release(c, {held->body_bytes(), held->body}));
    c.rows.remove(row);
  }
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

namespace {

Result<bool> is_restored(const Context& c, const Operation& op) {
  DRUMLIN_CHECK(op.restored.has_value());
  DRUMLIN_ASSIGN(const auto there, find_version(c.rows, c.keys, op.incarnation, op.key,
                                                op.restored->null ? 0 : op.restored->rank));
  return there.has_value();
}

}  // namespace

Result<bool> can_restore_extension(const Context& c, const Operation& op,
                                   const FoundObject& present) {
  const bool fits = present && rank_of(*present) == op.extends &&
                    present->body.kind != BodyKind::kInline &&
                    present->attributes.seal == op.attributes.seal;
  return fits ? Result<bool>(true) : is_restored(c, op);
}

Result<std::optional<NewVersion>> restored_as(Context& c, const Operation& op) {
  DRUMLIN_ASSIGN(const bool there, is_restored(c, op));
  const RestoredVersion& version = *op.restored;
  if (there) return std::optional<NewVersion>();
  DRUMLIN_ASSIGN(auto row, c.bucket_row(op.bucket));
  DRUMLIN_CHECK(row.has_value(), "the operation was judged");
  DRUMLIN_CHECK(row->incarnation == op.incarnation && row->state == RowState::kOpen);
  NewVersion as{.version = c.version(), .source_date = version.source_date};
  if (row->versioning == Versioning::kNever) return std::optional(as);
  const bool is_past = c.state.era.base != 0 && version.rank < c.version();
  if (version.rank > row->rank_offset && !is_past) {
    row->rank_offset = version.rank;
    c.write_bucket_row(op.bucket, *row);
  }
  as.versioning = version.null ? Versioning::kSuspended : Versioning::kEnabled;
  as.rank = version.rank;
  as.marked = op.modified;
  as.skipped_at = version.skipped_at;
  // Otherwise a lifecycle rule would at once delete the version for which the backup is restored.
  as.ages_from_now = c.state.level >= kRestoredAges;
  // An import into the bucket may have used the source's id meanwhile.
  if (version.null || version.source_id.empty()) return std::optional(as);
  DRUMLIN_ASSIGN(const auto taken,
                 find_source_id(c.rows, c.keys, op.incarnation, op.key, version.source_id));
  if (!taken) as.source_id = version.source_id;
  return std::optional(as);
}

Result<Reply> apply(Context& c, const RestoreUsers& restore) {
  DRUMLIN_ASSIGN(const auto meta, c.read<UsersMeta>(c.keys.users_meta(), "users' meta record"));
  if (meta && meta->offset == restore.table.version + 1)
    return TableChange(c, kDefaultTenant).commit();  // sent again
  if (meta && meta->count > 0) {
    return refused_as(Code::kFailedPrecondition,
                      "the cluster has users: restore into a new cluster");
  }
  std::vector<std::string> rows;
  for (const PolicyRecord& policy : restore.table.policies)
    rows.push_back(c.keys.policy(policy.name));
  for (const GroupRecord& group : restore.table.groups)
    rows.push_back(c.keys.group(group.name));
  for (const EntityRecord& entity : restore.table.entities)
    rows.push_back(c.keys.entity(entity.name, static_cast<uint8_t>(entity.kind)));
  // Any tenant could have the number of a saved one.
  if (!restore.table.tenants.empty()) {
    const auto tenants = c.rows.cursor(c.keys.tenants(), Keys::after_prefix(c.keys.tenants()));
    DRUMLIN_TRY(tenants->status());
    if (tenants->valid()) {
      return refused_as(Code::kFailedPrecondition,
                        "the cluster has tenants: restore into a new cluster");
    }
  }
  for (const std::string& row : rows) {
    DRUMLIN_ASSIGN(const auto there, c.rows.get(row));
    if (!there) continue;
    return refused_as(
        Code::kFailedPrecondition,
        "the cluster has a group or policy with the name of one in the backup, or one "
        "of its OpenID providers: restore into a new cluster");
  }
  const auto write_all = [&c](const auto& records) {
    for (const auto& record : records) {
      for (auto& [key, value] : rows_of(c.keys, record))
        c.rows.put(key, std::move(value));
    }
  };
  if (restore.table.users) write_all(*restore.table.users);
  write_all(restore.table.policies);
  write_all(restore.table.groups);
  write_all(restore.table.tenants);
  write_all(restore.table.entities);
  // No journal entry leads to this version, so nodes read the whole table.
  UsersMeta now;
  now.offset = restore.table.version + 1;
  now.count = restore.table.users ? restore.table.users->size() : 0;
  now.version = next_table_version(c, now);
  c.write(c.keys.users_meta(), now);
  Reply reply;
  reply.version = now.version;
  return reply;
}

}  // namespace drumlin::shard
