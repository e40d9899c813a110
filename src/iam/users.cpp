// Access keys, and members of groups.
#include <algorithm>

#include "auth/new_key.h"
#include "iam/actions.h"
#include "identity/key_manager.h"

namespace drumlin::iam {
namespace {

void describe_key(const Call& call, const Subject& user, const shard::AccessKey& key,
                  const XmlNode& out) {
  const bool works = key.state == shard::UserState::kActive && !key.has_expired(call.request.now);
  out.text("UserName", user.name);
  out.text("AccessKeyId", key.id);
  out.text("Status", works ? "Active" : "Inactive");
  out.time("CreateDate", key.created);
}

identity::KeyManager key_manager(const Call& call) {
  const Request& request = call.request;
  return identity::KeyManager({request.store, call.table, request.who, request.facts,
                               request.root_access_key, request.now, request.deadline});
}

Result<const shard::AccessKey*> named_key(const Call& call) {
  DRUMLIN_ASSIGN(const Subject user, call.subject());
  const auto key =
      std::ranges::find(user.user->keys, call.get("AccessKeyId"), &shard::AccessKey::id);
  // Neither the message nor the log repeats an unknown key, which could be a secret.
  if (key == user.user->keys.end())
    return Status(Code::kNotFound, "The user " + user.name + " has no such access key");
  call.answer.related = {key->id};
  return &*key;
}

bool is_member(const shard::UserRecord* user, const std::string& group) {
  return user != nullptr && std::ranges::count(user->groups, group) > 0;
}

Status set_membership(const Call& call, bool member) {
  DRUMLIN_ASSIGN(const Subject user, call.find(Type::kUser));
  DRUMLIN_ASSIGN(const Subject group, call.find(Type::kGroup));
  return call.change({shard::JoinGroup{group.entity.name, user.entity.name, member}});
}

}  // namespace

Status create_access_key(Call& call) {
  DRUMLIN_ASSIGN(const Subject user, call.subject());
  const std::string random = call.request.runtime.secure_bytes(auth::kNewKeyRandomBytes);
  const auth::Credentials key = auth::new_key(random);
  call.answer.related.push_back(key.access_key);
  DRUMLIN_TRY(
      key_manager(call).create(user.entity.name, key.access_key, {key.secret_key}).status());
  const XmlNode out = call.result.child("AccessKey");
  describe_key(call, user, {key.access_key, {}, shard::UserState::kActive, call.request.now}, out);
  out.text("SecretAccessKey", key.secret_key);
  return {};
}

Status list_access_keys(Call& call) {
  DRUMLIN_ASSIGN(const Subject user, call.subject());
  DRUMLIN_ASSIGN(const auto shown, key_manager(call).list(user.entity.name));
  std::map<std::string, const shard::AccessKey*> keys;
  for (const identity::ShownKey& each : shown)
    keys.emplace(each.key->id, each.key);
  DRUMLIN_TRY(call.keep_page(keys));
  const XmlNode list = call.result.child("AccessKeyMetadata");
  for (const auto& [id, key] : keys)
    describe_key(call, user, *key, list.child("member"));
  return {};
}

Status update_access_key(Call& call) {
  const std::string status = call.get("Status");
  if (status != "Active" && status != "Inactive")
    return invalid_input("Status must be Active or Inactive");
  DRUMLIN_ASSIGN(const shard::AccessKey* const key, named_key(call));
  if (status == "Active" && key->has_expired(call.request.now))
    return invalid_input("The key has expired: create another");
  Status updated = key_manager(call).update(key->id, {.enabled = status == "Active"});
  if (updated.is(Code::kFailedPrecondition)) return {Code::kAborted, updated.message()};
  return updated;
}

Status delete_access_key(Call& call) {
  DRUMLIN_ASSIGN(const shard::AccessKey* const key, named_key(call));
  return key_manager(call).remove(key->id);
}

Status get_key_last_used(Call& call) {
  const auto shown = key_manager(call).find(call.get("AccessKeyId"));
  if (!shown.ok() && !shown.is(Code::kNotFound)) return shown.status();
  if (!shown.ok() || tenant_of_name(shown->user->name) != call.tenant())
    return {Code::kNotFound, "There is no such access key"};
  call.result.text("UserName", without_tenant(shown->user->name));
  const XmlNode out = call.result.child("AccessKeyLastUsed");
  if (shown->last_used) out.time("LastUsedDate", *shown->last_used);
  // Only the time is recorded.
  out.text("ServiceName", "N/A");
  out.text("Region", "N/A");
  return {};
}

Status add_to_group(Call& call) {
  return set_membership(call, true);
}

Status remove_from_group(Call& call) {
  return set_membership(call, false);
}

Status list_groups_of_user(Call& call) {
  DRUMLIN_ASSIGN(const Subject user, call.subject());
  const auto has_user = [&](Type /*type*/, const std::string& group) {
    return is_member(user.user, group);
  };
  DRUMLIN_ASSIGN(const auto groups, call.page({Type::kGroup}, has_user));
  describe_all(call, groups, "Groups");
  return {};
}

Status list_members(const Call& call, const Subject& group) {
  const auto is_in_group = [&](Type /*type*/, const std::string& user) {
    return is_member(call.table->user(user), group.entity.name);
  };
  DRUMLIN_ASSIGN(const auto members, call.page({Type::kUser}, is_in_group));
  describe_all(call, members, "Users");
  return {};
}

Status list_nothing(Call& call) {
  if (call.has(names_of(call.type).parameter)) DRUMLIN_TRY(call.subject().status());
  std::string_view list = call.request.action.substr(std::string_view("List").size());
  if (list == "InstanceProfilesForRole") list = "InstanceProfiles";
  if (list == "SigningCertificates") list = "Certificates";
  call.result.child(list);
  call.result.boolean("IsTruncated", false);
  return {};
}

Status no_login_profile(Call& call) {
  DRUMLIN_ASSIGN(const Subject user, call.subject());
  return no_such_entity("login profile of", user.name);
}

}  // namespace drumlin::iam
