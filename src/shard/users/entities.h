// Entities: what the IAM API stores about a user, role, group or policy beyond its own record, and
// all of an OpenID provider. They are records of catalogue shard 0, and go to every node with the
// table of users (types.h). An entity is deleted with what it describes.
//
// The shard does not read the items. A frontend replaces the whole record, on condition that nobody
// has changed it since it was read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/tenant.h"
#include "base/text/text.h"
#include "base/time.h"
#include "shard/features.h"
#include "shard/types.h"

namespace drumlin::shard {

// The item with this prefix and a name holds an inline policy.
inline constexpr std::string_view kInlinePolicyItem = "policy/";
// The item that holds the trust policy of a role.
inline constexpr std::string_view kTrustPolicyItem = "trust";
inline constexpr std::string_view kPathItem = "path";  // such as "/staff/"
// The UserRecord::identity of a role (base/text/role_name.h).
inline constexpr std::string_view kRoleIdentity = "role";

enum class EntityKind : uint8_t {
  kUser = 1,
  kGroup = 2,
  kPolicy = 3,
  kProvider = 4,
  kKeptQuotas = 5,  // of a tenant: see shard/buckets/kept_quotas.h
};

// From kUsersJournal on, a deleted role leaves an entity of the kind kUser, with this name and no
// items, so that its ARN is never taken for a made-up one (decision 62). `role` has no tenant.
inline std::string deleted_role_entity(std::string_view tenant, std::string_view role) {
  return name_in_tenant(tenant, "deleted:" + lower(role));
}

struct EntityItem {
  std::string name;
  std::string value;
  WallTime date{};  // of a policy's version
  bool operator==(const EntityItem&) const = default;
};

struct EntityRecord {
  EntityKind kind = EntityKind::kUser;
  std::string name;      // with its tenant
  uint64_t version = 0;  // of the table at its last change; 0: not stored
  WallTime created{};
  std::vector<EntityItem> items = {};
  bool operator==(const EntityRecord&) const = default;
};

// Makes a deletion conditional. It is the version of the entity that the sender has checked, 0 for
// none: kAborted if that has changed. kFailedPrecondition if the user or group has keys, policies
// or memberships. Needs the level kCheckedDeletes.
using CheckedEntity = std::optional<uint64_t>;

// Commands.
struct PutEntity {
  static constexpr CommandTraits kTraits{"PutEntity",      kImports,           Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  // kFailedPrecondition: the stored one has another version.
  EntityRecord entity;
  // Also creates what it describes, with that command's refusals. Otherwise that must exist.
  bool create = false;
  std::string policy_text = {};  // of a policy; empty: it stays
  bool ignore_case = false;
  // PutPolicy leaves the entity's version as it is. So a sender that keeps the replaced text as an
  // older version names it here. kFailedPrecondition: the policy has another text by now.
  std::string replaced_text = {};
};
struct DeleteProvider {
  static constexpr CommandTraits kTraits{"DeleteProvider", kImports,           Locking::kNone,
                                         SpaceUse::kNone,  Syncing::kByPolicy, LargeBodies::kNone};
  std::string provider;  // kNotFound
};

}  // namespace drumlin::shard
