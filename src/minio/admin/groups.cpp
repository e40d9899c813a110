// `mc admin group`.
#include <boost/json.hpp>

#include "base/search.h"
#include "base/text/group_name.h"
#include "minio/admin/policies.h"
#include "minio/admin/requests.h"
#include "minio/admin/routes.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;

Status remove_group(AdminCall& call, const std::string& stored) {
  const Status removed = call.change({shard::DeleteGroup{stored}});
  if (!removed.is(Code::kFailedPrecondition)) return removed;
  return call.refuse({400, "XMinioAdminGroupNotEmpty"}, removed.message());
}

}  // namespace

// Adding members creates the group, and removing none removes it.
Result<std::string> update_members(AdminCall& call) {
  DRUMLIN_ASSIGN(const MembersRequest request, parse_members_request(call.body));
  DRUMLIN_ASSIGN(const std::string group, call.stored_group_name(request.group));
  call.subjects.push_back((request.remove ? "remove from group " : "add to group ") + group);
  std::vector<const shard::UserRecord*> members;
  for (const std::string& name : request.members) {
    DRUMLIN_ASSIGN(const shard::UserRecord* const user, call.find_user(name));
    call.subjects.push_back("user " + user->name);
    if (contains(user->groups, group) != request.remove) continue;
    if (!request.remove && user->groups.size() >= shard::kMaxGroupsOfUser)
      return Status(Code::kTooLarge, "user \"" + name + "\" is in as many groups as it may be");
    members.push_back(user);
  }
  if (request.remove) {
    DRUMLIN_TRY(call.find_group(request.group).status());
    if (request.members.empty()) DRUMLIN_TRY(remove_group(call, group));
  } else if (call.table->group(group) == nullptr) {
    const Status created = call.change({shard::CreateGroup{group}});
    if (!created.ok() && !created.is(Code::kAlreadyExists)) return created;
  }
  for (const shard::UserRecord* const user : members) {
    if (request.remove) DRUMLIN_TRY(prevent_default_rights(call, *user));
    DRUMLIN_TRY(call.change({shard::JoinGroup{group, user->name, !request.remove}}));
  }
  return std::string();
}

Result<std::string> set_group_status(AdminCall& call) {
  DRUMLIN_ASSIGN(const bool enabled, parse_enabled(call.parameter("status")));
  DRUMLIN_ASSIGN(const shard::GroupRecord* const group, call.find_group(call.parameter("group")));
  // So that a script can enable a group even while the cluster lacks the feature level.
  if (enabled && !group->disabled) return std::string();
  const auto state = enabled ? shard::UserState::kActive : shard::UserState::kDisabled;
  DRUMLIN_TRY(call.change({shard::SetUserState{group->name, state, /*of_group=*/true}}));
  return std::string();
}

Result<std::string> list_groups(AdminCall& call) {
  json::array out;
  for (const shard::GroupRecord& group : call.table->groups()) {
    if (call.in_tenant(group.name)) out.emplace_back(name_of_group(group.name));
  }
  return json::serialize(out);
}

Result<std::string> show_group(AdminCall& call) {
  DRUMLIN_ASSIGN(const shard::GroupRecord* const group, call.find_group(call.parameter("group")));
  json::array members;
  for (const shard::UserRecord& user : call.table->users()) {
    if (contains(user.groups, group->name)) members.emplace_back(without_tenant(user.name));
  }
  return json::serialize(json::object{{"name", name_of_group(group->name)},
                                      {"status", group->disabled ? "disabled" : "enabled"},
                                      {"members", std::move(members)},
                                      {"policy", shown_policies(group->policies)}});
}

}  // namespace drumlin::minio
