// `mc admin policy entities`: which users and groups have which policies.
//
// As in MinIO, names that do not exist or have no policy are left out, and an empty list is null or
// absent. A request that names nothing gets all policies.
#include <boost/json.hpp>
#include <map>
#include <set>
#include <utility>

#include "base/text/group_name.h"
#include "base/text/role_name.h"
#include "base/text/utc.h"
#include "minio/admin/keys.h"
#include "minio/admin/policies.h"
#include "minio/admin/routes.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;

using NameSet = std::set<std::string, std::less<>>;

NameSet values_of_parameter(const AdminCall& call, std::string_view name) {
  NameSet out;
  for (const auto& [parameter, value] : call.parameters) {
    if (parameter == name && !value.empty()) out.insert(value);
  }
  return out;
}

template <typename Names>
json::value list_or_null(const Names& names) {
  if (names.empty()) return nullptr;
  return json::array(names.begin(), names.end());
}

json::array group_mappings(const AdminCall& call, const NameSet& names) {
  json::array out;
  for (const std::string& name : names) {
    const auto stored = call.stored_group_name(name);
    const shard::GroupRecord* const group = stored.ok() ? call.table->group(*stored) : nullptr;
    if (group == nullptr) continue;
    const auto policies = shown_policy_names(group->policies);
    if (!policies.empty())
      out.push_back(json::object{{"group", name}, {"policies", list_or_null(policies)}});
  }
  return out;
}

json::array user_mappings(const AdminCall& call, const NameSet& names) {
  json::array out;
  for (const std::string& name : names) {
    const auto stored = call.stored_name(name);
    const shard::UserRecord* const user = stored.ok() ? call.table->user(*stored) : nullptr;
    if (user == nullptr || holds_root_key(*user)) continue;
    NameSet groups;
    for (const std::string& group : user->groups)
      groups.insert(name_of_group(group));
    json::array inherited = group_mappings(call, groups);
    const auto policies = shown_policy_names(user->policies);
    if (policies.empty() && inherited.empty()) continue;
    json::object mapping{{"user", name}, {"policies", list_or_null(policies)}};
    if (!inherited.empty()) mapping["memberOfMappings"] = std::move(inherited);
    out.push_back(std::move(mapping));
  }
  return out;
}

// `names`: empty for all policies.
json::array policy_mappings(const AdminCall& call, const NameSet& names) {
  struct Holders {
    NameSet users;
    NameSet groups;
  };
  std::map<std::string_view, Holders> by_policy;
  const auto add = [&](const std::vector<std::string>& policies, NameSet Holders::*kind,
                       std::string_view holder) {
    for (const std::string_view policy : shown_policy_names(policies)) {
      if (names.empty() || names.contains(policy)) (by_policy[policy].*kind).emplace(holder);
    }
  };
  for (const shard::UserRecord& user : call.table->users()) {
    if (call.in_tenant(user.name) && !is_role_name(user.name) && !holds_root_key(user))
      add(user.policies, &Holders::users, without_tenant(user.name));
  }
  for (const shard::GroupRecord& group : call.table->groups()) {
    if (call.in_tenant(group.name))
      add(group.policies, &Holders::groups, name_of_group(group.name));
  }
  json::array out;
  for (const auto& [policy, holders] : by_policy) {
    out.push_back(json::object{{"policy", policy},
                               {"users", list_or_null(holders.users)},
                               {"groups", list_or_null(holders.groups)}});
  }
  return out;
}

}  // namespace

Result<std::string> list_attachments(AdminCall& call) {
  const NameSet users = values_of_parameter(call, "user");
  const NameSet groups = values_of_parameter(call, "group");
  const NameSet policies = values_of_parameter(call, "policy");
  json::object out{{"timestamp", rfc3339(call.runtime.clock().wall())}};
  const auto add = [&](std::string_view field, json::array mappings) {
    if (!mappings.empty()) out[field] = std::move(mappings);
  };
  add("userMappings", user_mappings(call, users));
  add("groupMappings", group_mappings(call, groups));
  if (!policies.empty() || (users.empty() && groups.empty()))
    add("policyMappings", policy_mappings(call, policies));
  return json::serialize(out);
}

}  // namespace drumlin::minio
