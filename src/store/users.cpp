#include "store/users.h"

#include "base/tenant.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

namespace drumlin::store {
namespace {

// Stands for a policy that a later release has stored and this one cannot read.
auth::UserPolicy closed_user_policy() {
  auto out = auth::UserPolicy::parse(
      R"({"Statement": {"Sid": "ThePolicyCannotBeRead", "Effect": "Deny", "Action": "*", "Resource": "*"}})");
  DRUMLIN_CHECK(out.ok(), out.status().message());
  return std::move(*out);
}

auth::UserPolicy compile(std::string_view text) {
  auto parsed = auth::UserPolicy::parse(text);
  return parsed.ok() ? std::move(*parsed) : closed_user_policy();
}

template <typename Record>
const Record* find_by_name(const std::vector<Record>& all, std::string_view name) {
  const auto found = std::ranges::find(all, name, &Record::name);
  return found == all.end() ? nullptr : &*found;
}

auth::Rates rates_of(const shard::Quota& quota) {
  const auto rate = [](uint64_t limit) { return limit == shard::Quota::kNone ? 0 : limit; };
  return {rate(quota.requests_per_s), rate(quota.bytes_per_s)};
}

}  // namespace

UserTable::UserTable(uint64_t version, std::vector<shard::UserRecord> users,
                     std::vector<shard::PolicyRecord> policies,
                     std::vector<shard::GroupRecord> groups, const UserTable* before,
                     std::vector<shard::TenantRecord> tenants,
                     std::vector<shard::EntityRecord> entities)
    : version_(version),
      users_(std::move(users)),
      policies_(std::move(policies)),
      groups_(std::move(groups)),
      tenants_(std::move(tenants)),
      entities_(std::move(entities)) {
  index_entities(before);
  for (const shard::TenantRecord& tenant : tenants_) {
    numbered_tenants_.emplace(tenant.number, &tenant);
    limits_storage_ = limits_storage_ || tenant.quota.limits_storage();
  }
  for (const shard::UserRecord& user : users_) {
    limits_storage_ = limits_storage_ || user.quota.limits_storage();
    for (const shard::AccessKey& key : user.keys)
      keys_.emplace(key.id, Found{&user, &key});
  }
  for (const shard::PolicyRecord& policy : policies_) {
    if (before != nullptr && before->has(policy)) {
      compiled_.emplace(policy.name, before->compiled_.at(policy.name));
      continue;
    }
    compiled_.emplace(policy.name, compile(policy.text));
  }
  for (const shard::UserRecord& user : users_) {
    auth::Rights rights = rights_with(user, {}, {});
    if (rights.govern()) rights_[user.id] = std::make_shared<const auth::Rights>(std::move(rights));
  }
}

void UserTable::index_entities(const UserTable* before) {
  for (const shard::EntityRecord& each : entities_) {
    named_entities_.emplace(std::pair(each.kind, std::string_view(each.name)), &each);
    for (const shard::EntityItem& item : each.items) {
      if (!item.name.starts_with(shard::kInlinePolicyItem)) continue;
      const bool known = before != nullptr && before->inline_policies_.contains(item.value);
      inline_policies_.emplace(
          item.value, known ? before->inline_policies_.at(item.value) : compile(item.value));
    }
  }
}

void UserTable::add_inline_policies(shard::EntityKind kind, std::string_view name,
                                    auth::Rights& out) const {
  const shard::EntityRecord* const holder = entity(kind, name);
  if (holder == nullptr) return;
  for (const shard::EntityItem& item : holder->items) {
    if (!item.name.starts_with(shard::kInlinePolicyItem)) continue;
    out.policies.push_back(
        {item.name.substr(shard::kInlinePolicyItem.size()) + " (inline, of " + holder->name + ")",
         inline_policies_.at(item.value)});
  }
}

const shard::EntityRecord* UserTable::entity(shard::EntityKind kind, std::string_view name) const {
  const auto found = named_entities_.find({kind, name});
  return found == named_entities_.end() ? nullptr : found->second;
}

const shard::UserRecord* UserTable::user(uint64_t id) const {
  const auto found = std::ranges::lower_bound(users_, id, {}, &shard::UserRecord::id);
  return found != users_.end() && found->id == id ? &*found : nullptr;
}

const shard::UserRecord* UserTable::federated_user(std::string_view tenant,
                                                   std::string_view identity) const {
  const auto found = std::ranges::find_if(users_, [&](const shard::UserRecord& each) {
    return each.identity == identity && tenant_of_name(each.name) == tenant;
  });
  return found == users_.end() ? nullptr : &*found;
}

const shard::GroupRecord* UserTable::group(std::string_view name) const {
  return find_by_name(groups_, name);
}

const shard::TenantRecord* UserTable::tenant(std::string_view name) const {
  return find_by_name(tenants_, name);
}

const shard::TenantRecord* UserTable::tenant_of(uint64_t user) const {
  const auto found = numbered_tenants_.find(tenant_of_user(user));
  return found == numbered_tenants_.end() ? nullptr : found->second;
}

const auth::UserPolicy* UserTable::policy(std::string_view name) const {
  const auto stored = compiled_.find(name);
  return stored != compiled_.end() ? &stored->second : auth::built_in_policy(without_tenant(name));
}

auth::Principal UserTable::principal(const shard::UserRecord& user) const {
  auth::Principal out = auth::Principal::of_user(user.id, user.name);
  out.rights = rights_of(user.id);
  out.own_rates = rates_of(user.quota);
  if (const auto* const tenant = tenant_of(user.id)) out.tenant_rates = rates_of(tenant->quota);
  return out;
}

auth::Rights UserTable::rights_with(const shard::UserRecord& user,
                                    std::span<const std::string> groups,
                                    std::span<const std::string> policies) const {
  auth::Rights out;
  add_inline_policies(shard::EntityKind::kUser, user.name, out);
  std::set<std::string_view> names(user.policies.begin(), user.policies.end());
  names.insert(policies.begin(), policies.end());
  for (const std::span<const std::string> list : {std::span(user.groups), groups}) {
    for (const std::string& name : list) {
      if (const shard::GroupRecord* const found = group(name))
        names.insert(found->policies.begin(), found->policies.end());
      add_inline_policies(shard::EntityKind::kGroup, name, out);
    }
  }
  out.federated = !user.identity.empty();
  for (const std::string_view name : names) {
    if (const auto* const found = policy(name)) out.policies.push_back({std::string(name), *found});
  }
  return out;
}

bool UserTable::has(const shard::PolicyRecord& policy) const {
  return std::find(policies_.begin(), policies_.end(), policy) != policies_.end();
}

std::shared_ptr<const auth::Rights> UserTable::rights_of(uint64_t user) const {
  const auto found = rights_.find(user);
  return found == rights_.end() ? nullptr : found->second;
}

}  // namespace drumlin::store
