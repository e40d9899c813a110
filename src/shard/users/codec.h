// The fields of types.h. Internal to the room.
#pragma once

#include "shard/codec.h"
#include "shard/users/types.h"

namespace drumlin::shard {

// What an index of users leads to.
struct UserRef {
  uint64_t id = 0;
};
struct UsersMeta {
  uint64_t version = 0;  // index of the last change
  uint64_t count = 0;    // of users
  // Added to the index of an entry to give ids and versions above those of a restored table.
  uint64_t offset = 0;
  uint64_t changes = 0;  // so far; selects the journal's last slot
  // What tenants take beyond their reserves (table_space.h). nullopt: the next change counts it.
  std::optional<uint64_t> shared_bytes = {};
};
// One change of the table. Entries follow each other in a ring of kJournalSlots rows.
struct JournalEntry {
  uint64_t before = 0;  // versions of the table
  uint64_t after = 0;
  std::vector<std::string> rows;  // of records, from their class on
};
inline constexpr uint64_t kJournalSlots = 4096;
struct TableBytes {
  uint64_t bytes = 0;
};

constexpr bool is_valid(UserState s) {
  return s >= UserState::kActive && s <= UserState::kDisabled;
}

constexpr bool is_valid(EntityKind k) {
  return k >= EntityKind::kUser && k <= EntityKind::kKeptQuotas;
}

template <typename A>
void fields(A& a, UserRef& v) {
  a(v.id);
}
template <typename A>
void fields(A& a, UsersMeta& v) {
  a(v.version, v.count);
  a.added(1, v.offset, kCapture);
  a.added(2, v.changes, kUsersJournal);
  a.added(3, v.shared_bytes, kUsersJournal);
}
template <typename A>
void fields(A& a, JournalEntry& v) {
  a(v.before, v.after, v.rows);
}
template <typename A>
void fields(A& a, TableBytes& v) {
  a(v.bytes);
}
template <typename A>
void fields(A& a, Claims& v) {
  a(v.groups, v.policies);
}
template <typename A>
void fields(A& a, KeyDetails& v) {
  a(v.name, v.description, v.expires, v.policy, v.given_policy, v.inherited, v.claims);
}
template <typename A>
void fields(A& a, AccessKey& v) {
  a(v.id, v.secret, v.state, v.created);
  a.added(1, v.serial, kKeyDetails);
  // A release that ignored them would give the key all rights of its user, for ever.
  a.required(128, "details of a key", v.details, kKeyDetails);
}
template <typename A>
void fields(A& a, Quota& v) {
  a(v.bytes, v.objects, v.requests_per_s, v.bytes_per_s);
}
template <typename A>
void fields(A& a, TenantRecord& v) {
  a(v.name, v.number, v.created, v.quota);
}
template <typename A>
void fields(A& a, CreateTenant& v) {
  a(v.tenant);
  a.required(128, "ignore case", v.ignore_case, kUsersJournal);
}
template <typename A>
void fields(A& a, DeleteTenant& v) {
  a(v.tenant);
}
template <typename A>
void fields(A& a, SetQuota& v) {
  a(v.holder, v.of_tenant, v.quota);
  a.required(128, "quota before", v.before, kGuardedSettings);
}
template <typename A>
void fields(A& a, UserRecord& v) {
  a(v.id, v.name, v.state, v.created, v.keys);
  a.added(1, v.policies, kUserPolicies);
  a.added(2, v.groups, kUserPolicies);
  a.added(3, v.last_sign_in, kKeyDetails);
  // A release that dropped these from a backup would restore users with more rights.
  a.required(128, "identity", v.identity, kTenants);
  a.required(129, "quota", v.quota, kTenants);
}
template <typename A>
void fields(A& a, PolicyRecord& v) {
  a(v.name, v.text, v.changed);
  a.added(1, v.given, kKeyDetails);
}
template <typename A>
void fields(A& a, GroupRecord& v) {
  a(v.name, v.created, v.policies);
  a.added(1, v.serial, kGroupIds);
  a.added(2, v.first_name, kGroupIds);
  // A release that ignored it would give the members their rights back.
  a.required(128, "disabled group", v.disabled, kDisabledGroups);
}
template <typename A>
void fields(A& a, EntityItem& v) {
  a(v.name, v.value, v.date);
}
template <typename A>
void fields(A& a, EntityRecord& v) {
  a(v.kind, v.name, v.version, v.created, v.items);
  // Keeps the kind out of shards whose replicas may not know it.
  bool kept_quotas = v.kind == EntityKind::kKeptQuotas;
  a.required(128, "kept quotas", kept_quotas, kQuotasOfDeleted);
}
template <typename A>
void fields(A& a, PutEntity& v) {
  a(v.entity, v.create, v.policy_text);
  a.required(128, "ignore case", v.ignore_case, kUsersJournal);
  a.required(129, "replaced text", v.replaced_text, kGuardedSettings);
}
template <typename A>
void fields(A& a, DeleteProvider& v) {
  a(v.provider);
}
template <typename A>
void fields(A& a, CreateUser& v) {
  a(v.user);
  a.added(1, v.identity, kTenants);
  a.required(128, "ignore case", v.ignore_case, kUsersJournal);
}
template <typename A>
void fields(A& a, DeleteUser& v) {
  a(v.user);
  a.required(128, "checked entity", v.checked, kCheckedDeletes);
}
template <typename A>
void fields(A& a, SetUserState& v) {
  a(v.user, v.state);
  a.required(128, "state of a group", v.of_group, kDisabledGroups);
}
template <typename A>
void fields(A& a, CreateKey& v) {
  a(v.user, v.access_key, v.secret);
  a.required(128, "details of a key", v.details, kKeyDetails);
  a.required(129, "owner", v.owner, kKeyDetails);
}
template <typename A>
void fields(A& a, DeleteKey& v) {
  a(v.access_key);
  a.required(128, "owner", v.owner, kKeyDetails);
}
template <typename A>
void fields(A& a, SetKeyState& v) {
  a(v.access_key, v.state);
}
template <typename A>
void fields(A& a, UpdateKey& v) {
  a(v.before, v.secret, v.state, v.details);
}
template <typename A>
void fields(A& a, KeyUse& v) {
  a(v.access_key, v.serial, v.time);
}
template <typename A>
void fields(A& a, RecordKeyUses& v) {
  a(v.uses);
}
template <typename A>
void fields(A& a, GetKeyUses& v) {
  a(v.access_keys);
}
template <typename A>
void fields(A& a, GetKeyUsesReply& v) {
  a(v.uses);
}
template <typename A>
void fields(A& a, RecordSignIn& v) {
  a(v.user, v.claims);
}
template <typename A>
void fields(A& a, Rename& v) {
  a(v.from, v.to, v.of_group, v.ignore_case);
}
template <typename A>
void fields(A& a, GetUsers& v) {
  a(v.known);
  a.added(1, v.takes_changes);
}
template <typename A>
void fields(A& a, RemovedRecords& v) {
  a(v.users, v.policies, v.groups, v.tenants, v.entities);
}
template <typename A>
void fields(A& a, GetUsersReply& v) {
  a(v.version, v.users);
  a.added(1, v.policies, kUserPolicies);
  a.added(2, v.groups, kUserPolicies);
  a.required(128, "tenants", v.tenants, kTenants);
  a.required(129, "entities", v.entities, kImports);
  a.added(3, v.has_journal, kUsersJournal);
  a.required(130, "removed records", v.removed, kUsersJournal);
}
template <typename A>
void fields(A& a, PutPolicy& v) {
  a(v.policy, v.text);
  a.added(1, v.given, kKeyDetails);
  a.required(128, "ignore case", v.ignore_case, kUsersJournal);
  a.required(129, "only new", v.only_new, kGuardedSettings);
}
template <typename A>
void fields(A& a, DeletePolicy& v) {
  a(v.policy);
  a.required(128, "checked entity", v.checked, kCheckedDeletes);
}
template <typename A>
void fields(A& a, CreateGroup& v) {
  a(v.group);
  a.required(128, "ignore case", v.ignore_case, kUsersJournal);
}
template <typename A>
void fields(A& a, DeleteGroup& v) {
  a(v.group);
  a.required(128, "checked entity", v.checked, kCheckedDeletes);
}
template <typename A>
void fields(A& a, AttachPolicy& v) {
  a(v.policy, v.holder, v.to_group, v.attached);
}
template <typename A>
void fields(A& a, JoinGroup& v) {
  a(v.group, v.user, v.member);
}

template <typename A>
void fields(A& a, RestoreUsers& v) {
  a(v.table);
}

}  // namespace drumlin::shard
