// Users and their access keys: records of catalogue shard 0, and the commands that change them. The
// key of a node's configuration is no record: it is root, user 0, who may do everything.
//
// A user's id is the index of the entry that made it, so it is never used twice, and a user made
// again under an old name is another. Names and secrets come from outside: apply has no chance.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/time.h"
#include "shard/users/access_keys.h"
#include "shard/users/entities.h"
#include "shard/users/policies.h"
#include "shard/users/tenants.h"

namespace drumlin::shard {

inline constexpr uint64_t kRootUser = 0;

inline constexpr size_t kMaxUserNameBytes = 64;

// 1..64 letters, digits and + = , . @ _ -, as Amazon has it; but not "." and "..".
bool valid_user_name(std::string_view name);

struct UserRecord {
  uint64_t id = 0;
  std::string name;
  UserState state = UserState::kActive;
  WallTime created{};
  std::vector<AccessKey> keys;        // in order of creation
  std::vector<std::string> policies;  // names of those attached to the user itself
  std::vector<std::string> groups;    // names
  std::string identity = {};          // "ISSUER SUBJECT" after single sign-on, or kRoleIdentity
  Quota quota = {};
  Claims last_sign_in = {};  // of a user of single sign-on
};

// Commands. The field is called `user`: `name` is a bucket's. Those that add to the table refuse
// with kTooLarge if the tenant has no room (table_space.h). With `ignore_case`, a new name must
// differ from the others of its kind in more than letter case.
struct CreateUser {
  static constexpr CommandTraits kTraits{"CreateUser",     kFirstRelease,      Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string user;  // kAlreadyExists; kInvalidArgument: its tenant does not exist
  std::string identity = {};
  bool ignore_case = false;
};
struct DeleteUser {
  static constexpr CommandTraits kTraits{"DeleteUser",    kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string user;  // with its keys. kNotFound; kFailedPrecondition: it owns a bucket
  CheckedEntity checked = {};
};
struct SetUserState {
  static constexpr CommandTraits kTraits{"SetUserState",  kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string user;  // or a group. kNotFound
  UserState state = UserState::kActive;
  bool of_group = false;
};
struct RecordSignIn {
  static constexpr CommandTraits kTraits{"RecordSignIn",  kKeyDetails,        Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t user = 0;  // kNotFound
  Claims claims = {};
};
// Within the tenant. A user keeps its id and keys, and a group its members.
struct Rename {
  static constexpr CommandTraits kTraits{"Rename",         kUsersJournal,      Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string from;  // kNotFound
  std::string to;    // kAlreadyExists
  bool of_group = false;
  bool ignore_case = false;
};

// The table, if it has changed since `known` (its version then).
struct GetUsers {
  uint64_t known = UINT64_MAX;
  // The changed records will do. Only after a reply with has_journal, since the first release
  // refuses added fields.
  bool takes_changes = false;
};
struct RemovedRecords {
  std::vector<uint64_t> users = {};
  std::vector<std::string> policies = {};
  std::vector<std::string> groups = {};
  std::vector<std::string> tenants = {};
  std::vector<std::pair<std::string, EntityKind>> entities = {};
  bool operator==(const RemovedRecords&) const = default;
};
struct GetUsersReply {
  uint64_t version = 0;  // index of the last change
  std::optional<std::vector<UserRecord>> users =
      {};                                   // by id; nothing: as known, and no other lists
  std::vector<PolicyRecord> policies = {};  // by name, like groups
  std::vector<GroupRecord> groups = {};
  std::vector<TenantRecord> tenants = {};
  std::vector<EntityRecord> entities = {};
  bool has_journal = false;  // the shard has the level kUsersJournal
  // If it is set, the lists have only the records that have changed since `known`.
  std::optional<RemovedRecords> removed = {};
};

// Command: the table of a backup. Users keep their ids, which access control lists and policies
// name. kFailedPrecondition: there are other users.
struct RestoreUsers {
  static constexpr CommandTraits kTraits{"RestoreUsers",   kCapture,           Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  GetUsersReply table;
};

}  // namespace drumlin::shard
