// Policies of users and groups: records of catalogue shard 0, and the commands that change them.
// They go to every node with the table of users (types.h).
//
// A policy is a named text, which the frontends validate and auth/identity_policy.h evaluates. It
// is attached to users and to groups. The policies of a user are its own and those of its groups.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "shard/features.h"
#include "shard/users/entities.h"

namespace drumlin::shard {

inline constexpr size_t kMaxPoliciesOfOne = 20;  // attached to one user or group
inline constexpr size_t kMaxGroupsOfUser = 20;

struct PolicyRecord {
  std::string name;  // as a user's
  std::string text;
  WallTime changed{};
  std::string given = {};  // the text that `text` was translated from, if any
  bool operator==(const PolicyRecord&) const = default;
};

struct GroupRecord {
  std::string name;  // base/text/group_name.h; below the level kGroupNames as a user's
  WallTime created{};
  std::vector<std::string> policies;  // names
  bool disabled = false;              // its policies deny as before, and allow nothing
  // From the level kGroupIds on, a group's IAM id follows from one of these, which a rename keeps.
  uint64_t serial = 0;          // the table's version at its creation; 0: created below that level
  std::string first_name = {};  // of a group without a serial, once it has been renamed
  bool operator==(const GroupRecord&) const = default;
};

// Commands. kNotFound: one of the names. kTooLarge: one of the limits above.
struct PutPolicy {
  static constexpr CommandTraits kTraits{"PutPolicy",      kUserPolicies,      Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string policy;
  std::string text;  // replaces an existing policy of that name
  std::string given = {};
  bool ignore_case = false;
  bool only_new = false;  // kAborted: the policy exists
};
struct DeletePolicy {
  static constexpr CommandTraits kTraits{"DeletePolicy",  kUserPolicies,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string policy;  // kFailedPrecondition: it is attached
  CheckedEntity checked = {};
};
struct CreateGroup {
  static constexpr CommandTraits kTraits{"CreateGroup",    kUserPolicies,      Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string group;  // kAlreadyExists
  bool ignore_case = false;
};
struct DeleteGroup {
  static constexpr CommandTraits kTraits{"DeleteGroup",   kUserPolicies,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string group;  // kFailedPrecondition: it has members
  CheckedEntity checked = {};
};
// Idempotent, as is JoinGroup.
struct AttachPolicy {
  static constexpr CommandTraits kTraits{"AttachPolicy",  kUserPolicies,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string policy;
  std::string holder;  // a user, or a group
  bool to_group = false;
  bool attached = true;  // false: detaches it
};
struct JoinGroup {
  static constexpr CommandTraits kTraits{"JoinGroup",     kUserPolicies,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string group;
  std::string user;
  bool member = true;  // false: leaves it
};

}  // namespace drumlin::shard
