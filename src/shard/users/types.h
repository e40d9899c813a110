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
#include <vector>

#include "base/time.h"
#include "shard/users/entities.h"
#include "shard/users/policies.h"
#include "shard/users/tenants.h"

namespace drumlin::shard {

inline constexpr uint64_t kRootUser = 0;

// The whole table goes to every node whenever it has changed: these bound it below 2 MB.
inline constexpr size_t kMaxUsers = 1000;
inline constexpr size_t kMaxKeysOfUser = 4;
inline constexpr size_t kMaxUserNameBytes = 64;
inline constexpr size_t kMaxAccessKeyBytes = 64;
inline constexpr size_t kMaxSecretBytes = 128;

// 1..64 letters, digits and + = , . @ _ -, as Amazon has it; but not "." and "..".
bool valid_user_name(std::string_view name);
// What a shard at this feature level accepts, and the same in words. From kImports on, that includes
// the keys that other servers allow.
bool valid_access_key(std::string_view key, uint32_t level);
bool valid_secret(std::string_view secret, uint32_t level);
std::string describe_valid_keys(uint32_t level);

enum class UserState : uint8_t { kActive = 1, kDisabled = 2 };

struct AccessKey {
  std::string id;
  std::string secret;  // in clear: signatures are HMACs under it. Never logged, never listed
  UserState state = UserState::kActive;
  WallTime created{};
};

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
};

// Commands. The field is called `user`: `name` is a bucket's.
struct CreateUser {
  static constexpr bool kGrows = true;
  static constexpr Locking kLocks = Locking::kNone;
  std::string user;  // kAlreadyExists; kTooLarge: kMaxUsers; kNotFound: its tenant
  std::string identity = {};
};
struct DeleteUser {
  static constexpr bool kGrows = false;
  static constexpr Locking kLocks = Locking::kNone;
  std::string user;  // with its keys. kNotFound; kFailedPrecondition: it owns a bucket
};
struct SetUserState {
  static constexpr bool kGrows = false;
  static constexpr Locking kLocks = Locking::kNone;
  std::string user;
  UserState state = UserState::kActive;
};
struct CreateKey {
  static constexpr bool kGrows = true;
  static constexpr Locking kLocks = Locking::kNone;
  std::string user;  // kNotFound; kTooLarge: kMaxKeysOfUser; kAlreadyExists: the access key
  std::string access_key;
  std::string secret;
};
struct DeleteKey {
  static constexpr bool kGrows = false;
  static constexpr Locking kLocks = Locking::kNone;
  std::string access_key;
};
struct SetKeyState {
  static constexpr bool kGrows = false;
  static constexpr Locking kLocks = Locking::kNone;
  std::string access_key;
  UserState state = UserState::kActive;
};

// The table, if it has changed since `known` (its version then).
struct GetUsers {
  uint64_t known = UINT64_MAX;
};
struct GetUsersReply {
  uint64_t version = 0;                          // index of the last change
  std::optional<std::vector<UserRecord>> users;  // by id; nothing: as known, and no other lists
  std::vector<PolicyRecord> policies;            // by name, like groups
  std::vector<GroupRecord> groups;
  std::vector<TenantRecord> tenants = {};
  std::vector<EntityRecord> entities = {};
};

// Command: the table of a backup. Users keep their ids, which access control lists and policies
// name. kFailedPrecondition: there are other users.
struct RestoreUsers {
  static constexpr bool kGrows = true;
  static constexpr Locking kLocks = Locking::kNone;
  static constexpr uint32_t kLevel = kCapture;
  GetUsersReply table;
};

}  // namespace drumlin::shard
