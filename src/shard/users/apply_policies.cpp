// Commands on policies and groups. One record for each, by name; users and groups have lists of the
// names that are attached to them, and a user has those of its groups.
#include <algorithm>
#include <functional>
#include <utility>

#include "base/tenant.h"
#include "base/text/role_name.h"
#include "shard/read_value.h"
#include "shard/users/apply.h"

namespace drumlin::shard {
namespace {

Reply of_different_tenants(const std::string& one, const std::string& other) {
  return refused_as(Code::kInvalidArgument,
                    "\"" + one + "\" and \"" + other + "\" belong to different tenants");
}

// Below that level a name with a slash is just unknown, and all replicas must say the same.
bool cross_tenants(const Context& c, const std::string& one, const std::string& other) {
  return c.state.level >= kTenants && tenant_of_name(one) != tenant_of_name(other);
}

Reply no_such_policy(const std::string& name) {
  return refused_as(Code::kNotFound, "no policy \"" + name + "\"");
}
Reply no_such_group(const std::string& name) {
  return refused_as(Code::kNotFound, "no group \"" + name + "\"");
}
Reply limit_reached(size_t limit, std::string_view what) {
  return refused_as(Code::kTooLarge, "there are " + std::to_string(limit) + " " +
                                         std::string(what) + ", as many as there may be");
}

template <typename T>
Result<std::vector<T>> all_of(const Context& c, const std::string& prefix, const char* what) {
  std::vector<T> out;
  const auto cursor = c.rows.cursor(prefix, Keys::after_prefix(prefix));
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(T record, decode_value<T>(cursor->value(), what));
    out.push_back(std::move(record));
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

bool has(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

// Returns false if the list is full.
bool set_in(std::vector<std::string>& names, const std::string& name, bool there, size_t max) {
  if (!there) {
    names.erase(std::remove(names.begin(), names.end(), name), names.end());
    return true;
  }
  if (has(names, name)) return true;
  if (names.size() >= max) return false;
  names.push_back(name);
  return true;
}

// Describes the first user or group for which `holds` is true, for a message. Empty: none.
template <typename Holds>
Result<std::string> first_holder(const Context& c, Holds holds) {
  DRUMLIN_ASSIGN(const auto groups, all_of<GroupRecord>(c, c.keys.groups(), "group record"));
  for (const GroupRecord& group : groups) {
    if (holds(group)) return "group \"" + group.name + "\"";
  }
  DRUMLIN_ASSIGN(const auto users, all_of<UserRecord>(c, c.keys.users(), "user record"));
  for (const UserRecord& user : users) {
    if (holds(user)) return "user \"" + user.name + "\"";
  }
  return std::string();
}

}  // namespace

Result<Reply> apply(Context& c, const PutPolicy& put) {
  DRUMLIN_ASSIGN(
      const NewName name,
      judge_name(c, put.policy, {"policy", "policies", c.keys.policies(), kMaxPolicies}));
  if (name.refusal) return *name.refusal;
  DRUMLIN_ASSIGN(const auto policies, all_of<PolicyRecord>(c, c.keys.policies(), "policy record"));
  size_t others = 0;
  size_t bytes = put.text.size();
  size_t tenant_bytes = put.text.size();
  for (const PolicyRecord& policy : policies) {
    if (policy.name == put.policy) continue;
    ++others;
    bytes += policy.text.size();
    if (!cross_tenants(c, policy.name, put.policy)) tenant_bytes += policy.text.size();
  }
  constexpr size_t kShare = kMaxPolicyTexts / kTenantShareDivisor;
  if (name.tenant != 0 && tenant_bytes > kShare) {
    return refused_as(Code::kTooLarge, "the tenant's policies together would have more than " +
                                           std::to_string(kShare) + " bytes: delete some first");
  }
  if (others >= kMaxPolicies) return limit_reached(kMaxPolicies, "policies");
  if (bytes > kMaxPolicyTexts) {
    return refused_as(Code::kTooLarge, "all policies of users together would have more than " +
                                           std::to_string(kMaxPolicyTexts) +
                                           " bytes: delete some first");
  }
  c.write(c.keys.policy(put.policy), PolicyRecord{put.policy, put.text, c.date()});
  return users_changed(c, 0);
}

Result<Reply> apply(Context& c, const DeletePolicy& remove) {
  DRUMLIN_ASSIGN(const auto there, c.rows.get(c.keys.policy(remove.policy)));
  if (!there) return no_such_policy(remove.policy);
  DRUMLIN_ASSIGN(const std::string holder, first_holder(c, [&](const auto& each) {
                   return has(each.policies, remove.policy);
                 }));
  if (!holder.empty()) {
    return refused_as(
        Code::kFailedPrecondition,
        "policy \"" + remove.policy + "\" is attached to " + holder + ": detach it first");
  }
  DRUMLIN_TRY(remove_entity(c, EntityKind::kPolicy, remove.policy));
  c.rows.remove(c.keys.policy(remove.policy));
  return users_changed(c, 0);
}

Result<Reply> apply(Context& c, const CreateGroup& create) {
  DRUMLIN_ASSIGN(const NewName name,
                 judge_name(c, create.group, {"group", "groups", c.keys.groups(), kMaxGroups}));
  if (name.refusal) return *name.refusal;
  DRUMLIN_ASSIGN(const auto groups, all_of<GroupRecord>(c, c.keys.groups(), "group record"));
  const bool there = std::any_of(groups.begin(), groups.end(), [&](const GroupRecord& group) {
    return group.name == create.group;
  });
  if (there) {
    return refused_as(Code::kAlreadyExists, "there is a group \"" + create.group + "\"");
  }
  if (groups.size() >= kMaxGroups) return limit_reached(kMaxGroups, "groups");
  c.write(c.keys.group(create.group), GroupRecord{create.group, c.date(), {}});
  return users_changed(c, 0);
}

Result<Reply> apply(Context& c, const DeleteGroup& remove) {
  DRUMLIN_ASSIGN(const auto there, c.rows.get(c.keys.group(remove.group)));
  if (!there) return no_such_group(remove.group);
  DRUMLIN_ASSIGN(const auto users, all_of<UserRecord>(c, c.keys.users(), "user record"));
  const auto member = std::find_if(users.begin(), users.end(), [&](const UserRecord& user) {
    return has(user.groups, remove.group);
  });
  if (member != users.end()) {
    return refused_as(Code::kFailedPrecondition, "group \"" + remove.group +
                                                     "\" has the member \"" + member->name +
                                                     "\": remove its members first");
  }
  DRUMLIN_TRY(remove_entity(c, EntityKind::kGroup, remove.group));
  c.rows.remove(c.keys.group(remove.group));
  return users_changed(c, 0);
}

Result<Reply> apply(Context& c, const AttachPolicy& attach) {
  if (cross_tenants(c, attach.policy, attach.holder))
    return of_different_tenants(attach.policy, attach.holder);
  if (attach.attached) {
    DRUMLIN_ASSIGN(const auto there, c.rows.get(c.keys.policy(attach.policy)));
    if (!there) return no_such_policy(attach.policy);
  }
  const auto full = [&] {
    return refused_as(Code::kTooLarge, "\"" + attach.holder + "\" has " +
                                           std::to_string(kMaxPoliciesOfOne) +
                                           " policies, as many as it may: detach one first");
  };
  if (attach.to_group) {
    DRUMLIN_ASSIGN(auto group, c.read<GroupRecord>(c.keys.group(attach.holder), "group record"));
    if (!group) return no_such_group(attach.holder);
    if (!set_in(group->policies, attach.policy, attach.attached, kMaxPoliciesOfOne)) return full();
    c.write(c.keys.group(attach.holder), *group);
    return users_changed(c, 0);
  }
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.user_name(attach.holder)));
  if (!user) return no_such_user(attach.holder);
  if (!set_in(user->policies, attach.policy, attach.attached, kMaxPoliciesOfOne)) return full();
  c.write(c.keys.user(user->id), *user);
  return users_changed(c, 0);
}

Result<Reply> apply(Context& c, const JoinGroup& join) {
  if (cross_tenants(c, join.group, join.user)) return of_different_tenants(join.group, join.user);
  DRUMLIN_ASSIGN(const auto group, c.rows.get(c.keys.group(join.group)));
  if (!group) return no_such_group(join.group);
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.user_name(join.user)));
  if (!user) return no_such_user(join.user);
  if (is_role_name(user->name))
    return refused_as(Code::kInvalidArgument, "a role is in no group: attach policies to it");
  if (!set_in(user->groups, join.group, join.member, kMaxGroupsOfUser)) {
    return refused_as(Code::kTooLarge, "user \"" + join.user + "\" is in " +
                                           std::to_string(kMaxGroupsOfUser) +
                                           " groups, as many as it may be");
  }
  c.write(c.keys.user(user->id), *user);
  return users_changed(c, 0);
}

}  // namespace drumlin::shard
