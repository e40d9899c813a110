// Commands on access keys.
#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/role_name.h"
#include "shard/users/apply.h"

namespace drumlin::shard {
namespace {

Reply no_such_key(const std::string& access_key) {
  return refused_as(Code::kNotFound, "no access key \"" + access_key + "\"");
}

size_t min_secret_bytes(uint32_t level) {
  return level >= kImports ? 8 : 16;
}

// The user who has the key, and the key's place among that user's keys.
struct HeldKey {
  UserRecord user;
  size_t place = 0;
};
Result<std::optional<HeldKey>> find_key(const Context& c, const std::string& access_key) {
  DRUMLIN_ASSIGN(const auto user, read_user(c, c.keys.access_key(access_key)));
  if (!user) return std::optional<HeldKey>();
  for (size_t place = 0; place < user->keys.size(); ++place) {
    if (user->keys[place].id == access_key) return std::optional(HeldKey{*user, place});
  }
  return Status(Code::kCorrupt, "a user without its key");
}

Status set_secret(const Context& c, const std::string& secret, AccessKey& key) {
  DRUMLIN_ASSIGN(const UsersMeta meta, read_users_meta(c));
  key.secret = secret;
  key.created = c.date();
  if (c.state.level >= kKeyDetails) key.serial = next_table_version(c, meta);
  return {};
}

}  // namespace

// No comma, equals sign or slash: these separate the parts of a signature's credential.
bool valid_access_key(std::string_view key, uint32_t level) {
  const std::string_view marks = level >= kImports ? "+.@_-" : "";
  const auto is_allowed = [marks](char c) {
    return is_alphanumeric(c) || marks.find(c) != std::string_view::npos;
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

Result<Reply> apply(Context& c, const CreateKey& create) {
  if (!valid_access_key(create.access_key, c.state.level) ||
      !valid_secret(create.secret, c.state.level)) {
    return refused_as(Code::kInvalidArgument, describe_valid_keys(c.state.level));
  }
  DRUMLIN_ASSIGN(const auto user, read_user(c, c.keys.user_name(create.user)));
  if (!user || (create.owner != 0 && create.owner != user->id)) return no_such_user(create.user);
  if (is_role_name(user->name))
    return refused_as(Code::kInvalidArgument, "a role has no keys: assume it instead");
  DRUMLIN_ASSIGN(const auto taken, c.rows.get(c.keys.access_key(create.access_key)));
  if (taken) return refused_as(Code::kAlreadyExists, "the access key is in use");
  if (const size_t max = max_keys_of_user(c.state.level); user->keys.size() >= max) {
    return refused_as(Code::kTooLarge, "user \"" + create.user + "\" has " + std::to_string(max) +
                                           " keys, as many as it may: delete one first");
  }
  UserRecord changed = *user;
  AccessKey& key = changed.keys.emplace_back();
  key.id = create.access_key;
  key.details = create.details;
  DRUMLIN_TRY(set_secret(c, create.secret, key));
  return replace_record(c, *user, changed);
}

Result<Reply> apply(Context& c, const DeleteKey& remove) {
  DRUMLIN_ASSIGN(const auto held, find_key(c, remove.access_key));
  if (!held || (remove.owner != 0 && remove.owner != held->user.id))
    return no_such_key(remove.access_key);
  UserRecord changed = held->user;
  changed.keys.erase(changed.keys.begin() + static_cast<std::ptrdiff_t>(held->place));
  if (c.state.level >= kKeyDetails) c.rows.remove(c.keys.key_use(remove.access_key));
  return replace_record(c, held->user, changed);
}

Result<Reply> apply(Context& c, const SetKeyState& set) {
  DRUMLIN_ASSIGN(const auto held, find_key(c, set.access_key));
  if (!held) return no_such_key(set.access_key);
  UserRecord changed = held->user;
  changed.keys[held->place].state = set.state;
  return replace_record(c, held->user, changed);
}

Result<Reply> apply(Context& c, const UpdateKey& update) {
  DRUMLIN_ASSIGN(const auto held, find_key(c, update.before.id));
  if (!held) return no_such_key(update.before.id);
  UserRecord changed = held->user;
  AccessKey& key = changed.keys[held->place];
  if (key != update.before)
    return refused_as(Code::kFailedPrecondition, "the key has been changed meanwhile: try again");
  if (!valid_secret(update.secret, c.state.level))
    return refused_as(Code::kInvalidArgument, describe_valid_keys(c.state.level));
  if (update.secret != key.secret) DRUMLIN_TRY(set_secret(c, update.secret, key));
  key.state = update.state;
  key.details = update.details;
  TableChange change(c, tenant_of_name(changed.name));
  change.replace(held->user, changed);
  // A leaked secret must be replaceable in a full table, too.
  const bool same_details = update.details == update.before.details;
  return change.commit(same_details ? TableChange::Space::kWithMargin
                                    : TableChange::Space::kChecked);
}

Result<Reply> apply(Context& c, const RecordKeyUses& record) {
  for (const KeyUse& use : record.uses) {
    DRUMLIN_ASSIGN(const auto exists, c.rows.get(c.keys.access_key(use.access_key)));
    if (!exists) continue;
    const std::string row = c.keys.key_use(use.access_key);
    DRUMLIN_ASSIGN(const auto last, c.read<KeyUse>(row, "last use of a key"));
    if (!last || last->time <= use.time) c.write(row, use);
  }
  return Reply();
}

}  // namespace drumlin::shard
