// Commands on policies and groups. One record for each, by name; users and groups have lists of the
// names that are attached to them, and a user has those of its groups.
#include <algorithm>
#include <utility>

#include "base/search.h"
#include "base/tenant.h"
#include "base/text/role_name.h"
#include "shard/read_value.h"
#include "shard/users/apply.h"
#include "shard/users/old_limits.h"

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

// Returns false if the list is full.
bool set_in(std::vector<std::string>& names, const std::string& name, bool there, size_t max) {
  if (!there) {
    names.erase(std::remove(names.begin(), names.end(), name), names.end());
    return true;
  }
  if (contains(names, name)) return true;
  if (names.size() >= max) return false;
  names.push_back(name);
  return true;
}

// The users who have `name` in that list, by id. At most `maximum`.
Result<std::vector<UserRecord>> users_with(const Context& c, const std::string& name,
                                           std::vector<std::string> UserRecord::*list,
                                           size_t maximum) {
  std::vector<UserRecord> out;
  const auto cursor = c.rows.cursor(c.keys.users(), Keys::after_prefix(c.keys.users()));
  for (; cursor->valid() && out.size() < maximum; cursor->next()) {
    // Names are stored as they are, so most records need no decoding.
    if (cursor->value().find(name) == std::string_view::npos) continue;
    DRUMLIN_ASSIGN(UserRecord user, decode_value<UserRecord>(cursor->value(), "user record"));
    if (contains(user.*list, name)) out.push_back(std::move(user));
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

// Describes the first group or user that has the policy, for a message. Empty: none.
Result<std::string> first_holder(const Context& c, const std::string& policy) {
  const std::string prefix = c.keys.group(name_in_tenant(tenant_of_name(policy), ""));
  DRUMLIN_ASSIGN(const auto groups, records_under<GroupRecord>(c, prefix));
  for (const GroupRecord& group : groups) {
    if (contains(group.policies, policy)) return "group \"" + group.name + "\"";
  }
  DRUMLIN_ASSIGN(const auto users, users_with(c, policy, &UserRecord::policies, 1));
  return users.empty() ? std::string() : "user \"" + users.front().name + "\"";
}

Result<Reply> rename_user(const Context& c, const Rename& rename, TableChange& change) {
  DRUMLIN_ASSIGN(const auto user, read_user(c, c.keys.user_name(rename.from)));
  if (!user) return no_such_user(rename.from);
  if (is_role_name(user->name))
    return refused_as(Code::kInvalidArgument, "a role cannot be renamed: create another");
  UserRecord renamed = *user;
  renamed.name = rename.to;
  change.replace(*user, renamed);
  return Reply();
}

Result<Reply> rename_group(const Context& c, const Rename& rename, TableChange& change) {
  DRUMLIN_ASSIGN(const auto group, c.read<GroupRecord>(c.keys.group(rename.from), "group record"));
  if (!group) return no_such_group(rename.from);
  GroupRecord renamed = *group;
  renamed.name = rename.to;
  if (c.state.level >= kGroupIds && group->serial == 0 && group->first_name.empty())
    renamed.first_name = rename.from;
  change.replace(*group, renamed);
  DRUMLIN_ASSIGN(const auto members, users_with(c, rename.from, &UserRecord::groups, SIZE_MAX));
  for (const UserRecord& member : members) {
    UserRecord changed = member;
    std::replace(changed.groups.begin(), changed.groups.end(), rename.from, rename.to);
    change.replace(member, changed);
  }
  return Reply();
}

}  // namespace

Result<Reply> add_policy(const Context& c, const PutPolicy& put, TableChange& change) {
  DRUMLIN_ASSIGN(const NewName name, judge_name(c, put.policy, names_of_policies(c)));
  if (name.refusal) return *name.refusal;
  DRUMLIN_ASSIGN(const auto too_large, old_limits::check_policy(c, put));
  if (too_large) return *too_large;
  DRUMLIN_ASSIGN(const auto old, c.read<PolicyRecord>(c.keys.policy(put.policy), "policy record"));
  if (old && put.only_new)
    return refused_as(Code::kAborted, "policy \"" + put.policy + "\" has been written meanwhile");
  if (old) change.remove(*old);
  if (!old && put.ignore_case) {
    DRUMLIN_ASSIGN(const auto collision, check_letter_case(c, c.keys.policies(), put.policy));
    if (collision) return *collision;
  }
  change.add(PolicyRecord{put.policy, put.text, c.date(), put.given});
  return Reply();
}

Result<Reply> apply(Context& c, const PutPolicy& put) {
  TableChange change(c, tenant_of_name(put.policy));
  return commit_if(add_policy(c, put, change), change);
}

Result<Reply> apply(Context& c, const DeletePolicy& remove) {
  DRUMLIN_ASSIGN(const auto policy,
                 c.read<PolicyRecord>(c.keys.policy(remove.policy), "policy record"));
  if (!policy) return no_such_policy(remove.policy);
  DRUMLIN_ASSIGN(const std::string holder, first_holder(c, remove.policy));
  if (!holder.empty()) {
    return refused_as(
        Code::kFailedPrecondition,
        "policy \"" + remove.policy + "\" is attached to " + holder + ": detach it first");
  }
  TableChange change(c, tenant_of_name(remove.policy));
  change.remove(*policy);
  return commit_if(delete_entity(c, EntityKind::kPolicy, remove.policy, remove.checked,
                                 /*has_dependents=*/false, change),
                   change);
}

Result<Reply> add_group(const Context& c, const CreateGroup& create, TableChange& change) {
  DRUMLIN_ASSIGN(const NewName name, judge_name(c, create.group, names_of_groups(c)));
  if (name.refusal) return *name.refusal;
  DRUMLIN_ASSIGN(const auto there, c.rows.get(c.keys.group(create.group)));
  if (there) return refused_as(Code::kAlreadyExists, "there is a group \"" + create.group + "\"");
  if (create.ignore_case) {
    DRUMLIN_ASSIGN(const auto collision, check_letter_case(c, c.keys.groups(), create.group));
    if (collision) return *collision;
  }
  DRUMLIN_ASSIGN(const auto too_many, old_limits::check_new_group(c));
  if (too_many) return *too_many;
  GroupRecord group{create.group, c.date(), {}};
  if (c.state.level >= kGroupIds) {
    DRUMLIN_ASSIGN(const UsersMeta meta, read_users_meta(c));
    group.serial = next_table_version(c, meta);
  }
  change.add(group);
  return Reply();
}

Result<Reply> apply(Context& c, const CreateGroup& create) {
  TableChange change(c, tenant_of_name(create.group));
  return commit_if(add_group(c, create, change), change);
}

Result<Reply> apply(Context& c, const DeleteGroup& remove) {
  DRUMLIN_ASSIGN(const auto group, c.read<GroupRecord>(c.keys.group(remove.group), "group record"));
  if (!group) return no_such_group(remove.group);
  DRUMLIN_ASSIGN(const auto members, users_with(c, remove.group, &UserRecord::groups, 1));
  if (!members.empty()) {
    return refused_as(Code::kFailedPrecondition, "group \"" + remove.group +
                                                     "\" has the member \"" + members.front().name +
                                                     "\": remove its members first");
  }
  TableChange change(c, tenant_of_name(remove.group));
  change.remove(*group);
  return commit_if(delete_entity(c, EntityKind::kGroup, remove.group, remove.checked,
                                 !group->policies.empty(), change),
                   change);
}

Result<Reply> set_group_state(Context& c, const std::string& name, UserState state) {
  DRUMLIN_ASSIGN(const auto group, c.read<GroupRecord>(c.keys.group(name), "group record"));
  if (!group) return no_such_group(name);
  GroupRecord changed = *group;
  changed.disabled = state == UserState::kDisabled;
  TableChange change(c, tenant_of_name(name));
  change.replace(*group, changed);
  return change.commit(TableChange::Space::kWithMargin);
}

Result<Reply> apply(Context& c, const Rename& rename) {
  if (cross_tenants(c, rename.from, rename.to)) return of_different_tenants(rename.from, rename.to);
  const NameKind kind = rename.of_group ? names_of_groups(c) : names_of_users(c);
  DRUMLIN_ASSIGN(const NewName name, judge_name(c, rename.to, kind));
  if (name.refusal) return *name.refusal;
  DRUMLIN_ASSIGN(const auto taken, c.rows.get(kind.rows + rename.to));
  if (taken) {
    return refused_as(Code::kAlreadyExists,
                      std::string("there is a ") + kind.singular + " \"" + rename.to + "\"");
  }
  if (rename.ignore_case) {
    DRUMLIN_ASSIGN(const auto collision, check_letter_case(c, kind.rows, rename.to, rename.from));
    if (collision) return *collision;
  }
  TableChange change(c, tenant_of_name(rename.from));
  const EntityKind of = rename.of_group ? EntityKind::kGroup : EntityKind::kUser;
  DRUMLIN_ASSIGN(auto entity, remove_entity(c, of, rename.from, change));
  if (entity) {
    entity->name = rename.to;
    change.add(*entity);
  }
  return commit_if((rename.of_group ? rename_group : rename_user)(c, rename, change), change);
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
  const auto change_holder = [&](const auto& holder) -> Result<Reply> {
    auto changed = holder;
    if (!set_in(changed.policies, attach.policy, attach.attached, kMaxPoliciesOfOne)) return full();
    return replace_record(c, holder, changed);
  };
  if (attach.to_group) {
    DRUMLIN_ASSIGN(auto group, c.read<GroupRecord>(c.keys.group(attach.holder), "group record"));
    if (!group) return no_such_group(attach.holder);
    return change_holder(*group);
  }
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.user_name(attach.holder)));
  if (!user) return no_such_user(attach.holder);
  return change_holder(*user);
}

Result<Reply> apply(Context& c, const JoinGroup& join) {
  if (cross_tenants(c, join.group, join.user)) return of_different_tenants(join.group, join.user);
  DRUMLIN_ASSIGN(const auto group, c.rows.get(c.keys.group(join.group)));
  if (!group) return no_such_group(join.group);
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.user_name(join.user)));
  if (!user) return no_such_user(join.user);
  if (is_role_name(user->name))
    return refused_as(Code::kInvalidArgument, "a role is in no group: attach policies to it");
  UserRecord changed = *user;
  if (!set_in(changed.groups, join.group, join.member, kMaxGroupsOfUser)) {
    return refused_as(Code::kTooLarge, "user \"" + join.user + "\" is in " +
                                           std::to_string(kMaxGroupsOfUser) +
                                           " groups, as many as it may be");
  }
  return replace_record(c, *user, changed);
}

}  // namespace drumlin::shard
