// Commands on users. Each user has one record, which holds its keys. Two indexes map names and
// access keys to users.
#include "shard/users/apply.h"

#include "base/text/role_name.h"
#include "shard/users/old_limits.h"

namespace drumlin::shard {

namespace {

// The first bucket of a user, in whatever state its record is.
Result<std::optional<std::string>> owned_bucket(const Context& c, uint64_t user) {
  const std::string prefix = c.keys.records();
  const auto cursor = c.rows.cursor(prefix, Keys::after_prefix(prefix));
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(BucketRecord record,
                   decode_value<BucketRecord>(cursor->value(), "bucket record"));
    if (record.owner == user) return std::optional<std::string>(std::move(record.name));
  }
  DRUMLIN_TRY(cursor->status());
  return std::optional<std::string>();
}

Status mark_deleted_role(const Context& c, std::string_view user, TableChange& change) {
  const std::string name =
      deleted_role_entity(tenant_of_name(user), without_tenant(user).substr(kRolePrefix.size()));
  DRUMLIN_TRY(remove_entity(c, EntityKind::kUser, name, change).status());
  DRUMLIN_ASSIGN(const UsersMeta meta, read_users_meta(c));
  change.add(EntityRecord{EntityKind::kUser, name, next_table_version(c, meta), c.date()});
  return {};
}

}  // namespace

Reply refused_as(Code code, std::string message) {
  Reply reply;
  reply.code = code;
  reply.message = std::move(message);
  return reply;
}

Reply no_such_user(const std::string& name) {
  return refused_as(Code::kNotFound, "no user \"" + name + "\"");
}

Result<std::optional<UserRecord>> read_user(const Context& c, const std::string& index) {
  DRUMLIN_ASSIGN(const auto ref, c.read<UserRef>(index, "index of users"));
  if (!ref) return std::optional<UserRecord>();
  DRUMLIN_ASSIGN(auto user, c.read<UserRecord>(c.keys.user(ref->id), "user record"));
  if (!user) return Status(Code::kCorrupt, "an index of users leads nowhere");
  return user;
}

Result<std::vector<std::string>> rows_under(const Context& c, const std::string& prefix) {
  std::vector<std::string> out;
  const auto cursor = c.rows.cursor(prefix, Keys::after_prefix(prefix));
  for (; cursor->valid(); cursor->next())
    out.emplace_back(cursor->key());
  DRUMLIN_TRY(cursor->status());
  return out;
}

Result<Reply> commit_if(Result<Reply> prepared, TableChange& change) {
  if (!prepared.ok() || prepared->code != Code::kOk) return prepared;
  return change.commit();
}

Result<Reply> add_user(const Context& c, const CreateUser& create, TableChange& change) {
  NameKind kind = names_of_users(c);
  if (c.state.level >= kImports && create.identity == kRoleIdentity) kind.prefix = kRolePrefix;
  DRUMLIN_ASSIGN(const NewName name, judge_name(c, create.user, kind));
  if (name.refusal) return *name.refusal;
  DRUMLIN_ASSIGN(const auto there, c.rows.get(c.keys.user_name(create.user)));
  if (there) return refused_as(Code::kAlreadyExists, "there is a user \"" + create.user + "\"");
  if (create.ignore_case) {
    DRUMLIN_ASSIGN(const auto collision, check_letter_case(c, kind.rows, create.user));
    if (collision) return *collision;
  }
  DRUMLIN_ASSIGN(const auto too_many, old_limits::check_new_user(c));
  if (too_many) return *too_many;
  DRUMLIN_ASSIGN(const UsersMeta meta, read_users_meta(c));
  UserRecord made;
  uint64_t version = next_table_version(c, meta);
  // A salvage by an earlier release may have left a tenant's number in the versions.
  if (c.state.level >= kUsersJournal) version %= first_user_of(1);
  made.id = first_user_of(name.tenant) + version;
  made.identity = create.identity;
  made.name = create.user;
  made.created = c.date();
  change.add(made);
  return Reply();
}

Result<Reply> apply(Context& c, const CreateUser& create) {
  TableChange change(c, tenant_of_name(create.user));
  return commit_if(add_user(c, create, change), change);
}

Result<Reply> apply(Context& c, const DeleteUser& remove) {
  DRUMLIN_ASSIGN(const auto user, read_user(c, c.keys.user_name(remove.user)));
  if (!user) return no_such_user(remove.user);
  DRUMLIN_ASSIGN(const auto bucket, owned_bucket(c, user->id));
  if (bucket) {
    return refused_as(Code::kFailedPrecondition, "user \"" + remove.user + "\" owns bucket \"" +
                                                     *bucket + "\": delete its buckets first");
  }
  TableChange change(c, tenant_of_name(user->name));
  const bool has_dependents =
      !user->keys.empty() || !user->policies.empty() || !user->groups.empty();
  DRUMLIN_ASSIGN(const Reply deleted, delete_entity(c, EntityKind::kUser, user->name,
                                                    remove.checked, has_dependents, change));
  if (deleted.code != Code::kOk) return deleted;
  change.remove(*user);
  if (c.state.level >= kUsersJournal && is_role_name(user->name))
    DRUMLIN_TRY(mark_deleted_role(c, user->name, change));
  for (const AccessKey& key : user->keys) {
    if (c.state.level >= kKeyDetails) c.rows.remove(c.keys.key_use(key.id));
  }
  c.rows.remove(c.keys.bucket_count(user->id));  // 0 or absent; ids are never reused
  return change.commit();
}

Result<Reply> apply(Context& c, const SetUserState& set) {
  if (set.of_group) return set_group_state(c, set.user, set.state);
  DRUMLIN_ASSIGN(const auto user, read_user(c, c.keys.user_name(set.user)));
  if (!user) return no_such_user(set.user);
  UserRecord changed = *user;
  changed.state = set.state;
  return replace_record(c, *user, changed);
}

Result<Reply> apply(Context& c, const RecordSignIn& record) {
  DRUMLIN_ASSIGN(const auto user, c.read<UserRecord>(c.keys.user(record.user), "user record"));
  if (!user) return refused_as(Code::kNotFound, "the user has been deleted");
  UserRecord changed = *user;
  changed.last_sign_in = record.claims;
  TableChange change(c, tenant_of_name(user->name));
  change.replace(*user, changed);
  return change.commit(TableChange::Space::kWithMargin);
}

}  // namespace drumlin::shard
