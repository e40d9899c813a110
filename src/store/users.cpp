#include "store/users.h"

#include <charconv>
#include <map>
#include <set>

#include "base/tenant.h"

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

// What the setting auth.own_keys gives to every sign-in.
auth::UserPolicy own_keys_policy() {
  return compile(
      R"({"Statement": {"Effect": "Allow", "Action": "admin:ManageOwnKeys", "Resource": "*"}})");
}

auth::Rates rates_of(const shard::Quota& quota) {
  const auto rate = [](uint64_t limit) { return limit == shard::Quota::kNone ? 0 : limit; };
  return {rate(quota.requests_per_s), rate(quota.bytes_per_s)};
}

// The first 64 bits of a canonical id, or 0 for another text.
uint64_t hash_in(std::string_view canonical_id) {
  constexpr size_t kDigits = 16;
  const std::string_view digits = canonical_id.substr(0, kDigits);
  uint64_t out = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), out, kDigits);
  return out;
}

std::string canonical_id_of(const shard::UserRecord& user) {
  return auth::canonical_user_id(user.id, {});
}

bool is_federated(const shard::UserRecord& user) {
  return !user.identity.empty() && user.identity != shard::kRoleIdentity;
}

StoredEntity parse_entity(shard::EntityRecord record) {
  StoredEntity out{std::move(record), {}};
  for (const shard::EntityItem& item : out.items) {
    if (!item.name.starts_with(shard::kInlinePolicyItem)) continue;
    out.inline_policies.push_back(
        {item.name.substr(shard::kInlinePolicyItem.size()) + " (inline, of " + out.name + ")",
         compile(item.value)});
  }
  return out;
}

}  // namespace

UserTable::UserTable(shard::GetUsersReply reply, const UserTable* before, UserSettings settings)
    : version_(reply.version), has_journal_(reply.has_journal), settings_(std::move(settings)) {
  if (reply.removed || !reply.users) {
    DRUMLIN_CHECK(before != nullptr, "changes of no table");
    maps_ = before->maps_;
  }
  if (!reply.users) return;
  if (reply.removed) remove_outdated(reply, *reply.removed);
  for (shard::UserRecord& user : *reply.users)
    add_user(std::move(user));
  for (shard::TenantRecord& tenant : reply.tenants)
    add_tenant(std::move(tenant));
  for (shard::GroupRecord& each : reply.groups) {
    const auto group = std::make_shared<const shard::GroupRecord>(std::move(each));
    maps_.groups.put(group->name, group);
  }
  for (shard::PolicyRecord& each : reply.policies) {
    const StoredPolicy* const old =
        before == nullptr ? nullptr : before->policies().find(each.name);
    auth::UserPolicy parsed =
        old != nullptr && old->text == each.text ? old->parsed : compile(each.text);
    const auto policy =
        std::make_shared<const StoredPolicy>(StoredPolicy{std::move(each), std::move(parsed)});
    maps_.policies.put(policy->name, policy);
  }
  for (shard::EntityRecord& each : reply.entities) {
    const StoredEntity* const old =
        before == nullptr ? nullptr : before->entity(each.kind, each.name);
    const auto entity = std::make_shared<const StoredEntity>(
        old != nullptr && *old == each ? *old : parse_entity(std::move(each)));
    maps_.entities.put({entity->name, entity->kind}, entity);
  }
}

// Before anything is added, because a name or key may have passed from one record to another.
void UserTable::remove_outdated(const shard::GetUsersReply& changes,
                                const shard::RemovedRecords& removed) {
  for (const uint64_t id : removed.users)
    remove_user(id);
  if (changes.users) {
    for (const shard::UserRecord& user : *changes.users)
      remove_user(user.id);
  }
  for (const std::string& name : removed.tenants)
    remove_tenant(name);
  for (const shard::TenantRecord& tenant : changes.tenants)
    remove_tenant(tenant.name);
  for (const std::string& name : removed.policies)
    maps_.policies.erase(name);
  for (const std::string& name : removed.groups)
    maps_.groups.erase(name);
  for (const auto& [name, kind] : removed.entities)
    maps_.entities.erase({name, kind});
}

void UserTable::add_user(shard::UserRecord record) {
  const auto user = std::make_shared<const shard::UserRecord>(std::move(record));
  maps_.users.put(user->id, user);
  maps_.users_by_name.put(user->name, user);
  maps_.users_by_hash.put(hash_in(canonical_id_of(*user)), user);
  for (const shard::AccessKey& key : user->keys)
    maps_.users_by_key.put(key.id, user);
  if (is_federated(*user))
    maps_.users_by_identity.put({user->identity, tenant_of_name(user->name)}, user);
  if (user->quota.limits_storage()) ++maps_.storage_quotas;
}

void UserTable::remove_user(uint64_t id) {
  const auto user = maps_.users.erase(id);
  if (user == nullptr) return;
  maps_.users_by_name.erase(user->name);
  maps_.users_by_hash.erase(hash_in(canonical_id_of(*user)));
  for (const shard::AccessKey& key : user->keys)
    maps_.users_by_key.erase(key.id);
  maps_.users_by_identity.erase({user->identity, tenant_of_name(user->name)});
  if (user->quota.limits_storage()) --maps_.storage_quotas;
}

void UserTable::add_tenant(shard::TenantRecord record) {
  const auto tenant = std::make_shared<const shard::TenantRecord>(std::move(record));
  maps_.tenants.put(tenant->name, tenant);
  maps_.tenants_by_number.put(tenant->number, tenant);
  if (tenant->quota.limits_storage()) ++maps_.storage_quotas;
}

void UserTable::remove_tenant(std::string_view name) {
  const auto tenant = maps_.tenants.erase(name);
  if (tenant == nullptr) return;
  maps_.tenants_by_number.erase(tenant->number);
  if (tenant->quota.limits_storage()) --maps_.storage_quotas;
}

std::optional<UserTable::Found> UserTable::key(std::string_view access_key) const {
  const shard::UserRecord* const user = maps_.users_by_key.find(access_key);
  if (user == nullptr) return std::nullopt;
  for (const shard::AccessKey& key : user->keys) {
    if (key.id == access_key) return Found{user, &key};
  }
  DRUMLIN_UNREACHABLE("the index of keys leads to another user");
}

const shard::UserRecord* UserTable::user_with_canonical_id(std::string_view canonical_id) const {
  const shard::UserRecord* const user = maps_.users_by_hash.find(hash_in(canonical_id));
  return user != nullptr && canonical_id_of(*user) == canonical_id ? user : nullptr;
}

const shard::UserRecord* UserTable::federated_user(std::string_view tenant,
                                                   std::string_view identity) const {
  return maps_.users_by_identity.find({identity, tenant});
}

const shard::TenantRecord* UserTable::tenant_of(uint64_t user) const {
  return maps_.tenants_by_number.find(tenant_of_user(user));
}

std::string_view UserTable::path_of(shard::EntityKind kind, std::string_view name) const {
  const StoredEntity* const stored = entity(kind, name);
  if (stored == nullptr) return {};
  for (const shard::EntityItem& item : stored->items) {
    if (item.name == shard::kPathItem && !item.value.empty())
      return std::string_view(item.value).substr(1);
  }
  return {};
}

std::vector<const shard::UserRecord*> UserTable::users_named(std::string_view principal) const {
  const size_t name_at = principal.rfind('/') + 1;
  std::vector<const shard::UserRecord*> out;
  const auto add = [&](size_t path_at) {
    const std::string_view path = principal.substr(path_at, name_at - path_at);
    const shard::UserRecord* const found =
        user(std::string(principal.substr(0, path_at)).append(principal.substr(name_at)));
    if (found != nullptr &&
        (path.empty() || path == path_of(shard::EntityKind::kUser, found->name)))
      out.push_back(found);
  };
  add(0);
  if (name_at > 0) add(principal.find('/') + 1);
  return out;
}

const auth::UserPolicy* UserTable::policy(std::string_view name) const {
  const StoredPolicy* const stored = policies().find(name);
  return stored != nullptr ? &stored->parsed : auth::built_in_policy(without_tenant(name));
}

auth::Rights UserTable::rights_of(const shard::UserRecord& user,
                                  const shard::Claims& claims) const {
  auth::Rights out;
  out.needs_policy = settings_.strict || !user.identity.empty();
  // The policies of a disabled group stay among the rights, so that its members neither lose a
  // Deny nor get the rights of a user without policies.
  const auto add = [&](std::string_view name, const auth::UserPolicy& policy, bool grants) {
    out.policies.push_back({std::string(name), grants ? policy : policy.only_denying()});
  };
  const auto add_inline = [&](shard::EntityKind kind, std::string_view name, bool grants) {
    if (const StoredEntity* const holder = entity(kind, name)) {
      for (const auth::Rights::Named& each : holder->inline_policies)
        add(each.name, each.policy, grants);
    }
  };
  std::map<std::string_view, bool> attached;  // whether any holder of the policy grants it
  const auto attach = [&](const std::vector<std::string>& names, bool grants) {
    for (const std::string& name : names)
      attached[name] |= grants;
  };
  add_inline(shard::EntityKind::kUser, user.name, /*grants=*/true);
  attach(user.policies, /*grants=*/true);
  attach(claims.policies, /*grants=*/true);
  std::set<std::string_view> memberships(user.groups.begin(), user.groups.end());
  memberships.insert(claims.groups.begin(), claims.groups.end());
  for (const std::string_view name : memberships) {
    const shard::GroupRecord* const found = group(name);
    if (found == nullptr) continue;
    attach(found->policies, !found->disabled);
    add_inline(shard::EntityKind::kGroup, name, !found->disabled);
  }
  for (const auto& [name, grants] : attached) {
    if (const auto* const found = policy(name)) add(name, *found, grants);
  }
  return out;
}

auth::Principal UserTable::principal(const shard::UserRecord& user,
                                     const shard::Claims& claims) const {
  auth::Principal out = auth::Principal::of_user(user.id, user.name);
  if (auth::Rights rights = rights_of(user, claims); rights.govern())
    out.rights = std::make_shared<const auth::Rights>(std::move(rights));
  out.table_version = version();
  out.manages_own_keys = settings_.own_keys;
  out.account_id = settings_.account_id;
  out.path = path_of(shard::EntityKind::kUser, user.name);
  out.shares_arn = tenant_of_user(user.id) == 0
                       ? tenant(out.path.substr(0, out.path.find('/'))) != nullptr
                       : users_named(user.name).size() > 1;
  out.own_rates = rates_of(user.quota);
  if (const auto* const tenant = tenant_of(user.id)) out.tenant_rates = rates_of(tenant->quota);
  return out;
}

auth::Principal UserTable::principal(Found holder) const {
  const shard::UserRecord& user = *holder.user;
  const shard::KeyDetails& details = holder.key->details;
  // A key from single sign-on loses what the user's last sign-in has lost, and gains nothing by it.
  auth::Principal out = principal(user, details.claims ? user.last_sign_in : shard::Claims());
  std::vector<auth::Rights::Limit> limits = limits_of(details);
  if (details.claims && *details.claims != user.last_sign_in) {
    limits.push_back({"the policies of the sign-in that created the key",
                      rights_of(user, *details.claims).policies});
    if (settings_.own_keys) limits.back().policies.push_back({"auth.own_keys", own_keys_policy()});
  }
  auth::narrow(out, std::move(limits));
  return out;
}

std::vector<auth::Rights::Limit> limits_of(const shard::KeyDetails& details) {
  std::vector<auth::Rights::Limit> out;
  if (!details.policy.empty()) out.push_back({"the key's policy", {{"", compile(details.policy)}}});
  for (const std::string& text : details.inherited)
    out.push_back({"the policy that the key has inherited", {{"", compile(text)}}});
  return out;
}

}  // namespace drumlin::store
