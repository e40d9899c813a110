// Users and their keys: the immutable table that all threads read, and requests that change it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <span>

#include "auth/rights.h"
#include "base/one_of.h"
#include "shard/users/types.h"
#include "store/call.h"

namespace drumlin::store {

// All users at one moment. Immutable.
class UserTable {
 public:
  struct Found {
    const shard::UserRecord* user;
    const shard::AccessKey* key;
  };

  // `before`: an earlier table, whose parsed policies are used again.
  UserTable(uint64_t version, std::vector<shard::UserRecord> users,
            std::vector<shard::PolicyRecord> policies = {},
            std::vector<shard::GroupRecord> groups = {}, const UserTable* before = nullptr,
            std::vector<shard::TenantRecord> tenants = {},
            std::vector<shard::EntityRecord> entities = {});
  UserTable(const UserTable&) = delete;
  UserTable& operator=(const UserTable&) = delete;

  uint64_t version() const { return version_; }
  const std::vector<shard::UserRecord>& users() const { return users_; }          // by id
  const std::vector<shard::PolicyRecord>& policies() const { return policies_; }  // by name
  const std::vector<shard::GroupRecord>& groups() const { return groups_; }       // by name
  const std::vector<shard::TenantRecord>& tenants() const { return tenants_; }    // by name
  const std::vector<shard::EntityRecord>& entities() const { return entities_; }  // by name
  // Whether a user or tenant has a limit on bytes or objects.
  bool limits_storage() const { return limits_storage_; }
  // Also finds disabled keys, and keys of disabled users.
  std::optional<Found> key(std::string_view access_key) const {
    const auto found = keys_.find(access_key);
    return found == keys_.end() ? std::nullopt : std::optional<Found>(found->second);
  }
  // Null: none.
  const shard::UserRecord* user(std::string_view name) const {
    for (const shard::UserRecord& user : users_) {
      if (user.name == name) return &user;
    }
    return nullptr;
  }
  const shard::UserRecord* user(uint64_t id) const;
  const shard::UserRecord* federated_user(std::string_view tenant, std::string_view identity) const;
  const shard::GroupRecord* group(std::string_view name) const;
  const shard::TenantRecord* tenant(std::string_view name) const;
  const shard::TenantRecord* tenant_of(uint64_t user) const;
  const shard::EntityRecord* entity(shard::EntityKind kind, std::string_view name) const;
  // A stored policy, or else the built-in one of that name.
  const auth::UserPolicy* policy(std::string_view name) const;

  // The user as a caller, with its rights and rates.
  auth::Principal principal(const shard::UserRecord& user) const;
  // The rights that the user would have with further groups and policies. Ignores unknown ones.
  auth::Rights rights_with(const shard::UserRecord& user, std::span<const std::string> groups,
                           std::span<const std::string> policies) const;
  // The combined policies of a user and its groups. Null: it has none.
  std::shared_ptr<const auth::Rights> rights_of(uint64_t user) const;

 private:
  bool has(const shard::PolicyRecord& policy) const;
  void index_entities(const UserTable* before);
  void add_inline_policies(shard::EntityKind kind, std::string_view name, auth::Rights& out) const;

  uint64_t version_ = 0;
  std::vector<shard::UserRecord> users_;
  std::vector<shard::PolicyRecord> policies_;
  std::vector<shard::GroupRecord> groups_;
  std::vector<shard::TenantRecord> tenants_;
  std::vector<shard::EntityRecord> entities_;
  std::map<std::pair<shard::EntityKind, std::string_view>, const shard::EntityRecord*>
      named_entities_;
  std::map<std::string_view, auth::UserPolicy> inline_policies_;  // by text
  std::map<uint32_t, const shard::TenantRecord*> numbered_tenants_;
  bool limits_storage_ = false;
  std::map<std::string_view, Found> keys_;                 // views into users_
  std::map<std::string_view, auth::UserPolicy> compiled_;  // by name
  std::map<uint64_t, std::shared_ptr<const auth::Rights>> rights_;
};
using UserTablePtr = std::shared_ptr<const UserTable>;

// The current table if `now`; else one that is at most 0.9 s old, usually cached. kUnavailable.
struct GetUsers {
  using Answer = UserTablePtr;
  bool now = false;
};

// Refusals are the shard's: see shard/users/types.h and shard/users/policies.h.
struct ChangeUsers {
  using Answer = Done;
  OneOf<shard::CreateUser, shard::DeleteUser, shard::SetUserState, shard::CreateKey,
        shard::DeleteKey, shard::SetKeyState, shard::PutPolicy, shard::DeletePolicy,
        shard::CreateGroup, shard::DeleteGroup, shard::AttachPolicy, shard::JoinGroup,
        shard::CreateTenant, shard::DeleteTenant, shard::SetQuota, shard::PutEntity,
        shard::DeleteProvider>
      change;
};

}  // namespace drumlin::store
