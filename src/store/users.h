// Users and their keys: the immutable table that all threads read, and requests that change it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "auth/rights.h"
#include "base/one_of.h"
#include "shard/users/types.h"
#include "store/call.h"
#include "store/shared_map.h"

namespace drumlin::store {

// The node's settings that apply to all users.
struct UserSettings {
  bool strict = false;                          // auth.strict
  bool own_keys = false;                        // auth.own_keys
  std::vector<std::string> reserved_keys = {};  // root's access keys, which no user may get
  std::string account_id = {};                  // auth.account_id
};

struct StoredPolicy : shard::PolicyRecord {
  auth::UserPolicy parsed;
};
struct StoredEntity : shard::EntityRecord {
  std::vector<auth::Rights::Named> inline_policies;
};

// All users at one moment. Immutable. A table shares its unchanged records with the one before.
class UserTable {
 public:
  struct Found {
    const shard::UserRecord* user;
    const shard::AccessKey* key;
  };
  template <typename Record>
  using ByName = SharedMap<std::string_view, Record>;
  using Entities = SharedMap<std::pair<std::string_view, shard::EntityKind>, StoredEntity>;

  // `before`: the table whose version the query has named. REQUIRES: it is not null if the reply
  // has only changes, or no records.
  explicit UserTable(shard::GetUsersReply reply, const UserTable* before = nullptr,
                     UserSettings settings = {});
  UserTable(const UserTable&) = delete;
  UserTable& operator=(const UserTable&) = delete;

  uint64_t version() const { return version_; }
  const UserSettings& settings() const { return settings_; }
  // Whether shard 0 has the feature levels kKeyDetails and kUsersJournal.
  bool has_journal() const { return has_journal_; }
  const SharedMap<uint64_t, shard::UserRecord>& users() const { return maps_.users; }  // by id
  const ByName<shard::UserRecord>& users_by_name() const { return maps_.users_by_name; }
  const ByName<StoredPolicy>& policies() const { return maps_.policies; }
  const ByName<shard::GroupRecord>& groups() const { return maps_.groups; }
  const ByName<shard::TenantRecord>& tenants() const { return maps_.tenants; }
  const Entities& entities() const { return maps_.entities; }
  // Whether a user or tenant has a limit on bytes or objects.
  bool limits_storage() const { return maps_.storage_quotas > 0; }

  // Also finds disabled and expired keys, and keys of disabled users.
  std::optional<Found> key(std::string_view access_key) const;
  // Null: none.
  const shard::UserRecord* user(std::string_view name) const { return users_by_name().find(name); }
  const shard::UserRecord* user(uint64_t id) const { return users().find(id); }
  const shard::UserRecord* user_with_canonical_id(std::string_view canonical_id) const;
  const shard::UserRecord* federated_user(std::string_view tenant, std::string_view identity) const;
  const shard::GroupRecord* group(std::string_view name) const { return groups().find(name); }
  const shard::TenantRecord* tenant(std::string_view name) const { return tenants().find(name); }
  const shard::TenantRecord* tenant_of(uint64_t user) const;
  const StoredEntity* entity(shard::EntityKind kind, std::string_view name) const {
    return entities().find({name, kind});
  }
  // The IAM path without its first slash, as ARNs have it: "staff/", or empty.
  std::string_view path_of(shard::EntityKind kind, std::string_view name) const;
  // The users and roles that a principal "[TENANT/][PATH/]NAME" can mean: at most two.
  std::vector<const shard::UserRecord*> users_named(std::string_view principal) const;
  // A stored policy, or else the built-in one of that name.
  const auth::UserPolicy* policy(std::string_view name) const;

  // The user as a caller, with its rights and rates. `claims` adds the groups and policies of a
  // provider's token; unknown ones are ignored.
  auth::Principal principal(const shard::UserRecord& user, const shard::Claims& claims = {}) const;
  // The holder of a key as a caller. Parses the key's policies.
  auth::Principal principal(Found holder) const;
  // The policies of the user, of its groups and of `claims`.
  auth::Rights rights_of(const shard::UserRecord& user, const shard::Claims& claims = {}) const;

 private:
  struct Maps {
    SharedMap<uint64_t, shard::UserRecord> users;
    ByName<shard::UserRecord> users_by_name;
    ByName<shard::UserRecord> users_by_key;
    SharedMap<uint64_t, shard::UserRecord> users_by_hash;  // the start of the canonical id
    SharedMap<std::pair<std::string_view, std::string_view>, shard::UserRecord> users_by_identity;
    ByName<StoredPolicy> policies;
    ByName<shard::GroupRecord> groups;
    ByName<shard::TenantRecord> tenants;
    SharedMap<uint32_t, shard::TenantRecord> tenants_by_number;
    Entities entities;
    size_t storage_quotas = 0;
  };

  void add_user(shard::UserRecord record);
  void remove_user(uint64_t id);
  void add_tenant(shard::TenantRecord record);
  void remove_tenant(std::string_view name);
  void remove_outdated(const shard::GetUsersReply& changes, const shard::RemovedRecords& removed);

  uint64_t version_ = 0;
  bool has_journal_ = false;
  UserSettings settings_;
  Maps maps_;
};
using UserTablePtr = std::shared_ptr<const UserTable>;

// What a key's policy, and those that it has inherited, leave of any rights. Parses them.
std::vector<auth::Rights::Limit> limits_of(const shard::KeyDetails& details);

// The current table if `now`; else one that is at most 0.9 s old, usually cached. kUnavailable.
struct GetUsers {
  using Answer = UserTablePtr;
  bool now = false;
};

// Refusals are the shard's: see the headers of shard/users. The store sets `ignore_case`. Below
// the level kGuardedSettings it drops the conditions of that level.
struct ChangeUsers {
  using Answer = Done;
  OneOf<shard::CreateUser, shard::DeleteUser, shard::SetUserState, shard::CreateKey,
        shard::DeleteKey, shard::SetKeyState, shard::PutPolicy, shard::DeletePolicy,
        shard::CreateGroup, shard::DeleteGroup, shard::AttachPolicy, shard::JoinGroup,
        shard::CreateTenant, shard::DeleteTenant, shard::SetQuota, shard::PutEntity,
        shard::DeleteProvider, shard::UpdateKey, shard::RecordSignIn, shard::Rename>
      change;
};

// A notice: a request was signed with this key. Each node records a key at most once per interval.
struct KeyUsed {
  static constexpr Duration kInterval = 5min;
  std::string access_key;
  uint64_t serial = 0;
};
// The recorded uses of these keys. Not authorized. REQUIRES: UserTable::has_journal().
struct GetKeyUses {
  using Answer = shard::GetKeyUsesReply;
  std::vector<std::string> access_keys;
};

}  // namespace drumlin::store
