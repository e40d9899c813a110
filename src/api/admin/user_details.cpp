#include "api/admin/user_details.h"

namespace drumlin::api {

std::string_view kind_of_user(const shard::UserRecord& user) {
  if (user.identity.empty()) return "user";
  return user.identity == shard::kRoleIdentity ? "role" : "sso_user";
}

std::string_view trust_policy_of(const store::UserTable& table, const shard::UserRecord& user) {
  if (const auto* const entity = table.entity(shard::EntityKind::kUser, user.name)) {
    for (const shard::EntityItem& item : entity->items) {
      if (item.name == shard::kTrustPolicyItem) return item.value;
    }
  }
  return {};
}

std::vector<InlinePolicy> inline_policies_of(const store::UserTable& table, shard::EntityKind kind,
                                             std::string_view holder) {
  std::vector<InlinePolicy> out;
  const store::StoredEntity* const entity = table.entity(kind, holder);
  if (entity == nullptr) return out;
  for (const shard::EntityItem& item : entity->items) {
    if (!item.name.starts_with(shard::kInlinePolicyItem)) continue;
    out.push_back({std::string_view(item.name).substr(shard::kInlinePolicyItem.size()), item.value,
                   &entity->inline_policies.at(out.size()).policy});
  }
  return out;
}

std::vector<schema::InlinePolicy> describe_inline_policies(const store::UserTable& table,
                                                           shard::EntityKind kind,
                                                           std::string_view holder) {
  std::vector<schema::InlinePolicy> out;
  for (const InlinePolicy& each : inline_policies_of(table, kind, holder))
    out.push_back({std::string(each.name), std::string(each.text), each.parsed->warnings()});
  return out;
}

}  // namespace drumlin::api
