// Access keys, and members of groups.
#include <algorithm>

#include "auth/new_key.h"
#include "iam/actions.h"

namespace drumlin::iam {
namespace {

void describe_key(const Subject& user, const shard::AccessKey& key, const XmlNode& out) {
  out.text("UserName", user.name);
  out.text("AccessKeyId", key.id);
  out.text("Status", key.state == shard::UserState::kActive ? "Active" : "Inactive");
  out.time("CreateDate", key.created);
}

Result<std::string> named_key(const Call& call) {
  DRUMLIN_ASSIGN(const Subject user, call.subject());
  std::string key = call.get("AccessKeyId");
  // Neither the message nor the log repeats an unknown key, which could be a secret.
  if (std::ranges::count(user.user->keys, key, &shard::AccessKey::id) == 0)
    return Status(Code::kNotFound, "The user " + user.name + " has no such access key");
  call.answer.related.push_back(key);
  return key;
}

bool is_member(const Subject& user, const Subject& group) {
  return std::ranges::count(user.user->groups, group.entity.name) > 0;
}

Status set_membership(const Call& call, bool member) {
  DRUMLIN_ASSIGN(const Subject user, call.find(Type::kUser));
  DRUMLIN_ASSIGN(const Subject group, call.find(Type::kGroup));
  return call.change({shard::JoinGroup{group.entity.name, user.entity.name, member}});
}

}  // namespace

Status create_access_key(Call& call) {
  DRUMLIN_ASSIGN(const Subject user, call.subject());
  std::string random(auth::kNewKeyRandomBytes, '\0');
  call.request.runtime.secure_random(random);
  const auth::Credentials key = auth::new_key(random);
  call.answer.related.push_back(key.access_key);
  DRUMLIN_TRY(call.change({shard::CreateKey{user.entity.name, key.access_key, key.secret_key}}));
  const XmlNode out = call.result.child("AccessKey");
  describe_key(user, {key.access_key, {}, shard::UserState::kActive, call.request.now}, out);
  out.text("SecretAccessKey", key.secret_key);
  return {};
}

Status list_access_keys(Call& call) {
  DRUMLIN_ASSIGN(const Subject user, call.subject());
  std::map<std::string, const shard::AccessKey*> keys;
  for (const shard::AccessKey& key : user.user->keys)
    keys.emplace(key.id, &key);
  DRUMLIN_TRY(call.keep_page(keys));
  const XmlNode list = call.result.child("AccessKeyMetadata");
  for (const auto& [id, key] : keys)
    describe_key(user, *key, list.child("member"));
  return {};
}

Status update_access_key(Call& call) {
  const std::string status = call.get("Status");
  if (status != "Active" && status != "Inactive")
    return invalid_input("Status must be Active or Inactive");
  DRUMLIN_ASSIGN(const std::string key, named_key(call));
  const auto state = status == "Active" ? shard::UserState::kActive : shard::UserState::kDisabled;
  return call.change({shard::SetKeyState{key, state}});
}

Status delete_access_key(Call& call) {
  DRUMLIN_ASSIGN(const std::string key, named_key(call));
  return call.change({shard::DeleteKey{key}});
}

Status add_to_group(Call& call) {
  return set_membership(call, true);
}

Status remove_from_group(Call& call) {
  return set_membership(call, false);
}

Status list_groups_of_user(Call& call) {
  DRUMLIN_ASSIGN(const Subject user, call.subject());
  auto groups = call.all(Type::kGroup);
  std::erase_if(groups, [&](const auto& each) { return !is_member(user, each.second); });
  DRUMLIN_TRY(call.keep_page(groups));
  const XmlNode list = call.result.child("Groups");
  for (const auto& [name, group] : groups)
    describe(call, group, list.child("member"));
  return {};
}

std::map<std::string, Subject> members_of(const Call& call, const Subject& group) {
  auto users = call.all(Type::kUser);
  std::erase_if(users, [&](const auto& each) { return !is_member(each.second, group); });
  return users;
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
