// The names that policies may use: actions, their resource types and their condition keys. Internal
// to the room.
// https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "auth/policy/context.h"

namespace drumlin::auth {

// Groups of condition keys. An action takes some of them; global keys go with every action.
enum PolicyKeyGroup : uint16_t {
  kKeysOfAll = 0,
  kKeysOfLists = 1 << 0,
  kKeysOfVersions = 1 << 1,
  kKeysOfAcls = 1 << 2,
  kKeysOfWrites = 1 << 3,
  kKeysOfNewTags = 1 << 4,
  kKeysOfOldTags = 1 << 5,
  kKeysOfLocks = 1 << 6,
  kKeysOfCreation = 1 << 7,
  kKeysOfJobs = 1 << 8,  // no action here takes them
  kKeysOfMatches = 1 << 9,
};

struct PolicyKeyRow {
  std::string_view name;  // lower case
  PolicyKey key;
  uint16_t group;
  bool tagged = false;  // "/" and the key of a tag follow
};
std::span<const PolicyKeyRow> policy_keys();
// The groups of a key that policy_key() knows.
uint16_t policy_key_group(std::string_view name);

enum class PolicyTarget : uint8_t {
  kBucket = 1,
  kObject = 2,
  kAny = 3,      // actions that are not in the table: only "s3:*" and "*" cover them
  kAccount = 4,  // this and the following are only for user policies
  kNamespace = 8,
  kValue = 16,
  kCluster = 32,  // administration by users of the default tenant
  kTenant = 64,   // administration of the caller's tenant
};
struct PolicyActionRow {
  std::string_view name;
  PolicyTarget target;
  uint16_t takes = 0;  // groups of keys
};

inline constexpr size_t kMaxPolicyActions = 128;
using PolicyActions = std::bitset<kMaxPolicyActions>;  // by index in the table
std::span<const PolicyActionRow> policy_actions();
bool any_action(const PolicyActions& actions, const auto& fits) {
  const auto table = policy_actions();
  for (size_t i = 0; i < table.size(); ++i) {
    if (actions[i] && fits(table[i])) return true;
  }
  return false;
}
// Returns the index in the table, or 0 (the row for all other actions) if it is not there.
size_t policy_action(std::string_view name);

}  // namespace drumlin::auth
