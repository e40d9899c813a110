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
};

constexpr bool is_valid(UserState s) {
  return s >= UserState::kActive && s <= UserState::kDisabled;
}

constexpr bool is_valid(EntityKind k) {
  return k >= EntityKind::kUser && k <= EntityKind::kProvider;
}

template <typename A>
void fields(A& a, UserRef& v) {
  a(v.id);
}
template <typename A>
void fields(A& a, UsersMeta& v) {
  a(v.version, v.count);
  a.added(1, v.offset, kCapture);
}
template <typename A>
void fields(A& a, AccessKey& v) {
  a(v.id, v.secret, v.state, v.created);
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
}
template <typename A>
void fields(A& a, DeleteTenant& v) {
  a(v.tenant);
}
template <typename A>
void fields(A& a, SetQuota& v) {
  a(v.holder, v.of_tenant, v.quota);
}
template <typename A>
void fields(A& a, UserRecord& v) {
  a(v.id, v.name, v.state, v.created, v.keys);
  a.added(1, v.policies, kUserPolicies);
  a.added(2, v.groups, kUserPolicies);
  // A release that dropped these from a backup would restore users with more rights.
  a.required(128, "identity", v.identity, kTenants);
  a.required(129, "quota", v.quota, kTenants);
}
template <typename A>
void fields(A& a, PolicyRecord& v) {
  a(v.name, v.text, v.changed);
}
template <typename A>
void fields(A& a, GroupRecord& v) {
  a(v.name, v.created, v.policies);
}
template <typename A>
void fields(A& a, EntityItem& v) {
  a(v.name, v.value, v.date);
}
template <typename A>
void fields(A& a, EntityRecord& v) {
  a(v.kind, v.name, v.version, v.created, v.items);
}
template <typename A>
void fields(A& a, PutEntity& v) {
  a(v.entity, v.create, v.policy_text);
}
template <typename A>
void fields(A& a, DeleteProvider& v) {
  a(v.provider);
}
template <typename A>
void fields(A& a, CreateUser& v) {
  a(v.user);
  a.added(1, v.identity, kTenants);
}
template <typename A>
void fields(A& a, DeleteUser& v) {
  a(v.user);
}
template <typename A>
void fields(A& a, SetUserState& v) {
  a(v.user, v.state);
}
template <typename A>
void fields(A& a, CreateKey& v) {
  a(v.user, v.access_key, v.secret);
}
template <typename A>
void fields(A& a, DeleteKey& v) {
  a(v.access_key);
}
template <typename A>
void fields(A& a, SetKeyState& v) {
  a(v.access_key, v.state);
}
template <typename A>
void fields(A& a, GetUsers& v) {
  a(v.known);
}
template <typename A>
void fields(A& a, GetUsersReply& v) {
  a(v.version, v.users);
  a.added(1, v.policies, kUserPolicies);
  a.added(2, v.groups, kUserPolicies);
  a.required(128, "tenants", v.tenants, kTenants);
  a.required(129, "entities", v.entities, kImports);
}
template <typename A>
void fields(A& a, PutPolicy& v) {
  a(v.policy, v.text);
}
template <typename A>
void fields(A& a, DeletePolicy& v) {
  a(v.policy);
}
template <typename A>
void fields(A& a, CreateGroup& v) {
  a(v.group);
}
template <typename A>
void fields(A& a, DeleteGroup& v) {
  a(v.group);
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
