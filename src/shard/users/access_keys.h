// Access keys, which are part of their user's record (types.h), and the commands that change them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "shard/features.h"
#include "shard/types.h"

namespace drumlin::shard {

inline constexpr size_t kMaxAccessKeyBytes = 64;
inline constexpr size_t kMaxSecretBytes = 128;
constexpr size_t max_keys_of_user(uint32_t level) {
  return level >= kKeyDetails ? 100 : 4;
}

// What a shard at this feature level accepts, and the same in words. From kImports on, that
// includes the keys that other servers allow.
bool valid_access_key(std::string_view key, uint32_t level);
bool valid_secret(std::string_view secret, uint32_t level);
std::string describe_valid_keys(uint32_t level);

enum class UserState : uint8_t { kActive = 1, kDisabled = 2 };

// The groups and policies that a provider's token has given a user, by their stored names.
struct Claims {
  std::vector<std::string> groups = {};
  std::vector<std::string> policies = {};
  bool operator==(const Claims&) const = default;
};

// The shard does not read these. Frontends validate them (identity/key_manager.h).
struct KeyDetails {
  std::string name = {};
  std::string description = {};
  WallTime expires{};             // zero: never
  std::string policy = {};        // narrows the user's rights; empty: none
  std::string given_policy = {};  // the text that `policy` was translated from, if any
  // The policies that narrowed the credentials with which the key was created.
  std::vector<std::string> inherited = {};
  std::optional<Claims> claims = {};  // of the single sign-on that created the key
  bool operator==(const KeyDetails&) const = default;
};

struct AccessKey {
  std::string id;
  std::string secret;  // in clear: signatures are HMACs under it. Never logged, never listed
  UserState state = UserState::kActive;
  WallTime created{};  // or when the secret was last replaced
  // The table's version at that moment, so a key that is created again differs from its
  // predecessor. 0 if that was below the level kKeyDetails.
  uint64_t serial = 0;
  KeyDetails details = {};
  bool operator==(const AccessKey&) const = default;

  bool has_expired(WallTime now) const {
    return details.expires != WallTime() && details.expires <= now;
  }
};

// Commands. `owner`, unless it is 0, is the id that the key's user must have: the name that the
// sender has checked may belong to another user by now. kNotFound otherwise.
struct CreateKey {
  static constexpr CommandTraits kTraits{"CreateKey",      kFirstRelease,      Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string user;  // kNotFound; kTooLarge: max_keys_of_user(); kAlreadyExists: the access key
  std::string access_key;
  std::string secret;
  KeyDetails details = {};
  uint64_t owner = 0;
};
struct DeleteKey {
  static constexpr CommandTraits kTraits{"DeleteKey",     kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string access_key;
  uint64_t owner = 0;
};
struct SetKeyState {
  static constexpr CommandTraits kTraits{"SetKeyState",   kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string access_key;
  UserState state = UserState::kActive;
};
// Sets secret, state and details at once. kFailedPrecondition: the key is no longer `before`.
struct UpdateKey {
  static constexpr CommandTraits kTraits{"UpdateKey",     kKeyDetails,        Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  AccessKey before;
  std::string secret;
  UserState state = UserState::kActive;
  KeyDetails details = {};
};

// The last use of a key has a row of its own, so that the table of users does not change with it.
struct KeyUse {
  std::string access_key;
  uint64_t serial = 0;  // of the key that was used
  WallTime time{};
  bool operator==(const KeyUse&) const = default;
};
// Command. Skips keys that do not exist.
struct RecordKeyUses {
  static constexpr CommandTraits kTraits{"RecordKeyUses",  kKeyDetails,        Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::vector<KeyUse> uses;
};
// Query.
struct GetKeyUses {
  std::vector<std::string> access_keys;
};
struct GetKeyUsesReply {
  std::vector<KeyUse> uses;  // of those that have one
};

}  // namespace drumlin::shard
