// What the table says about users, roles and groups beyond their own records. Internal to the room.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/tenant.h"
#include "base/text/group_name.h"
#include "schema/schema.h"
#include "store/users.h"

namespace drumlin::api {

// "user", "sso_user" or "role".
std::string_view kind_of_user(const shard::UserRecord& user);
// Empty unless it is a role.
std::string_view trust_policy_of(const store::UserTable& table, const shard::UserRecord& user);

// Points into the table.
struct InlinePolicy {
  std::string_view name;
  std::string_view text;
  const auth::UserPolicy* parsed;
};
std::vector<InlinePolicy> inline_policies_of(const store::UserTable& table, shard::EntityKind kind,
                                             std::string_view holder);
std::vector<schema::InlinePolicy> describe_inline_policies(const store::UserTable& table,
                                                           shard::EntityKind kind,
                                                           std::string_view holder);

// Stored names of groups, as the API shows them.
template <typename Names>
schema::Strings shown_groups(const Names& stored) {
  schema::Strings out;
  for (const auto& name : stored)
    out.emplace_back(shown_group(name));
  return out;
}

// Calls `each(record)` for the records of a tenant whose names follow `after`, in order, while it
// returns true. An empty `tenant` stands for all.
template <typename Record, typename Each>
void for_each_named(const store::UserTable::ByName<Record>& records, std::string_view tenant,
                    std::string_view after, const Each& each) {
  const std::string prefix = tenant.empty() ? std::string() : name_in_tenant(tenant, "");
  for (auto at = records.lower_bound(std::max<std::string_view>(prefix, after));
       at != records.end() && at->name.starts_with(prefix); ++at) {
    if (at->name == after || (!tenant.empty() && tenant_of_name(at->name) != tenant)) continue;
    if (!each(*at)) return;
  }
}

}  // namespace drumlin::api
