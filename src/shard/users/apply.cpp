// Commands on users and keys. Each user has one record, which holds its keys. Two indexes map names
// and access keys to users. The version in UsersMeta tells nodes when to fetch the table again.
#include <algorithm>

#include "shard/users/apply.h"

#include "base/tenant.h"
#include "base/text/role_name.h"

namespace drumlin::shard {

namespace {

Reply no_such_key(const std::string& access_key) {
  return refused_as(Code::kNotFound, "no access key \"" + access_key + "\"");
}

size_t min_secret_bytes(uint32_t level) {
  return level >= kImports ? 8 : 16;
}

Result<UsersMeta> read_users_meta(const Context& c) {
  DRUMLIN_ASSIGN(const auto meta, c.read<UsersMeta>(c.keys.users_meta(), "users' meta record"));
  return meta.value_or(UsersMeta{});
}

std::vector<AccessKey>::iterator key_of(UserRecord& user, const std::string& access_key) {
  return std::find_if(user.keys.begin(), user.keys.end(),
                      [&](const AccessKey& key) { return key.id == access_key; });
}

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

// Above the ids of restored users, and of those in a history that was lost.
uint64_t number_of_entry(const Context& c, const UsersMeta& meta) {
  return std::max(c.version(), c.index() + meta.offset);
}

}  // namespace

// No comma, equals sign or slash: these separate the parts of a signature's credential.
bool valid_access_key(std::string_view key, uint32_t level) {
  const std::string_view marks = level >= kImports ? "+.@_-" : "";
  const auto is_allowed = [marks](char c) {
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
           marks.find(c) != std::string_view::npos;
  };
  return !key.empty() && key.size() <= kMaxAccessKeyBytes && key != "." && key != ".." &&
         std::all_of(key.begin(), key.end(), is_allowed);
}

bool valid_secret(std::string_view secret, uint32_t level) {
  return secret.size() >= min_secret_bytes(level) && secret.size() <= kMaxSecretBytes;
}

std::string describe_valid_keys(uint32_t level) {
  return level >= kImports
             ? "an access key has 1 to 64 letters, digits or + . @ _ -, a secret 8 to 128 bytes"
             : "an access key has 1 to 64 letters and digits, a secret 16 to 128 bytes";
}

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

Result<Reply> users_changed(Context& c, int users) {
  DRUMLIN_ASSIGN(UsersMeta meta, read_users_meta(c));
  meta.version = number_of_entry(c, meta);
  meta.count += static_cast<uint64_t>(static_cast<int64_t>(users));
  c.write(c.keys.users_meta(), meta);
  Reply reply;
  reply.version = meta.version;
  return reply;
}

bool valid_user_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxUserNameBytes && name != "." && name != ".." &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
                  std::string_view("+=,.@_-").find(c) != std::string_view::npos;
         });
}

Result<Reply> apply(Context& c, const CreateUser& create) {
  NameKind kind{"user", "users", c.keys.user_name(""), kMaxUsers};
  if (c.state.level >= kImports && create.identity == kRoleIdentity) kind.prefix = kRolePrefix;
  DRUMLIN_ASSIGN(const NewName name, judge_name(c, create.user, kind));
  if (name.refusal) return *name.refusal;
  DRUMLIN_ASSIGN(const auto there, c.rows.get(c.keys.user_name(create.user)));
  if (there) return refused_as(Code::kAlreadyExists, "there is a user \"" + create.user + "\"");
  DRUMLIN_ASSIGN(const UsersMeta meta, read_users_meta(c));
  if (meta.count >= kMaxUsers) {
    return refused_as(Code::kTooLarge,
                      "there are " + std::to_string(kMaxUsers) + " users, as many as there may be");
  }
  UserRecord made;
  made.id = first_user_of(name.tenant) + number_of_entry(c, meta);
  made.identity = create.identity;
  made.name = create.user;
  made.created = c.date();
  c.write(c.keys.user(made.id), made);
  c.write(c.keys.user_name(made.name), UserRef{made.id});
  return users_changed(c, +1);
}

Result<Reply> apply(Context& c, const DeleteUser& remove) {
  DRUMLIN_ASSIGN(const auto user, read_user(c, c.keys.user_name(remove.user)));
  if (!user) return no_such_user(remove.user);
  DRUMLIN_ASSIGN(const auto bucket, owned_bucket(c, user->id));
  if (bucket) {
    return refused_as(Code::kFailedPrecondition, "user \"" + remove.user + "\" owns bucket \"" +
                                                     *bucket + "\": delete its buckets first");
  }
  DRUMLIN_TRY(remove_entity(c, EntityKind::kUser, user->name));
  for (const AccessKey& key : user->keys)
    c.rows.remove(c.keys.access_key(key.id));
  c.rows.remove(c.keys.user_name(user->name));
  c.rows.remove(c.keys.user(user->id));
  c.rows.remove(c.keys.bucket_count(user->id));  // 0 or absent; ids are never reused
  return users_changed(c, -1);
}

Result<Reply> apply(Context& c, const SetUserState& set) {
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.user_name(set.user)));
  if (!user) return no_such_user(set.user);
  user->state = set.state;
  c.write(c.keys.user(user->id), *user);
  return users_changed(c, 0);
}

Result<Reply> apply(Context& c, const CreateKey& create) {
  if (!valid_access_key(create.access_key, c.state.level) ||
      !valid_secret(create.secret, c.state.level)) {
    return refused_as(Code::kInvalidArgument, describe_valid_keys(c.state.level));
  }
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.user_name(create.user)));
  if (!user) return no_such_user(create.user);
  if (is_role_name(user->name))
    return refused_as(Code::kInvalidArgument, "a role has no keys: assume it instead");
  DRUMLIN_ASSIGN(const auto taken, c.rows.get(c.keys.access_key(create.access_key)));
  if (taken) return refused_as(Code::kAlreadyExists, "the access key is in use");
  if (user->keys.size() >= kMaxKeysOfUser) {
    return refused_as(Code::kTooLarge, "user \"" + create.user + "\" has " +
                                           std::to_string(kMaxKeysOfUser) +
                                           " keys, as many as it may: delete one first");
  }
  user->keys.push_back({create.access_key, create.secret, UserState::kActive, c.date()});
  c.write(c.keys.user(user->id), *user);
  c.write(c.keys.access_key(create.access_key), UserRef{user->id});
  return users_changed(c, 0);
}

Result<Reply> apply(Context& c, const DeleteKey& remove) {
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.access_key(remove.access_key)));
  if (!user) return no_such_key(remove.access_key);
  const auto key = key_of(*user, remove.access_key);
  if (key == user->keys.end()) return Status(Code::kCorrupt, "a user without its key");
  user->keys.erase(key);
  c.write(c.keys.user(user->id), *user);
  c.rows.remove(c.keys.access_key(remove.access_key));
  return users_changed(c, 0);
}

Result<Reply> apply(Context& c, const SetKeyState& set) {
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.access_key(set.access_key)));
  if (!user) return no_such_key(set.access_key);
  const auto key = key_of(*user, set.access_key);
  if (key == user->keys.end()) return Status(Code::kCorrupt, "a user without its key");
  key->state = set.state;
  c.write(c.keys.user(user->id), *user);
  return users_changed(c, 0);
}

}  // namespace drumlin::shard
