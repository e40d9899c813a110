// AccessModel: who may do what, in the simplest terms. Users and secrets have numbers that are
// never used again, policies are two sets of actions, and nothing is cached.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/tenant.h"
#include "store/users.h"

namespace drumlin::identity::test {

enum ModelAction : unsigned { kRead = 1, kWrite = 2, kOwnKeys = 4, kManageUsers = 8 };
inline constexpr unsigned kAllModelActions = 15;

// Sets of ModelAction.
struct ModelPolicy {
  unsigned allowed = 0;
  unsigned denied = 0;
  bool operator==(const ModelPolicy&) const = default;
  unsigned passed() const { return allowed & ~denied; }
};

struct ModelUser {
  int number = 0;
  bool federated = false;  // a role, or a user of single sign-on
  bool enabled = true;
  std::set<std::string> policies = {};
  std::set<std::string> groups = {};
  std::set<std::string> last_sign_in = {};  // groups
};

struct ModelKey {
  int number = 0;  // changes with the secret
  int user = 0;
  std::string secret;
  bool enabled = true;
  WallTime expires = WallTime::max();
  std::optional<ModelPolicy> policy = {};
  std::vector<ModelPolicy> inherited = {};
  std::optional<std::set<std::string>> claims = {};
};

// A session, or a request that waits.
struct ModelCredential {
  int key = 0;   // 0: from single sign-on
  int user = 0;  // the role, or the user of single sign-on; 0: the key's
  WallTime expires = WallTime::max();
  std::optional<ModelPolicy> policy = {};
  std::set<std::string> claims = {};
};

struct ModelCaller {
  std::string name;
  unsigned possible = 0;  // not denied, and within all limits
  unsigned granted = 0;   // by its policies
  bool governed = false;
};

struct AccessModel {
  store::UserSettings settings;
  std::map<std::string, ModelUser> users = {};
  std::map<std::string, ModelKey> keys = {};
  std::map<std::string, ModelPolicy> policies = {};
  std::map<std::string, std::set<std::string>> groups = {};  // their policies
  std::set<std::string> disabled_groups = {};
  int last_number = 0;

  template <typename Map>
  static auto numbered(Map& map, int number) {
    return std::find_if(map.begin(), map.end(),
                        [&](const auto& each) { return each.second.number == number; });
  }

  // The union of the policies of a user with further groups; nullopt if there is none.
  std::optional<ModelPolicy> policy_of(const ModelUser& user, std::set<std::string> more) const {
    std::set<std::string> names = user.policies;
    std::set<std::string> granting = names;
    more.insert(user.groups.begin(), user.groups.end());
    for (const std::string& group : more) {
      if (!groups.contains(group)) continue;
      const std::set<std::string>& attached = groups.at(group);
      names.insert(attached.begin(), attached.end());
      if (!disabled_groups.contains(group)) granting.insert(attached.begin(), attached.end());
    }
    if (names.empty()) return std::nullopt;
    ModelPolicy out;
    for (const std::string& name : names) {
      if (granting.contains(name)) out.allowed |= policies.at(name).allowed;
      out.denied |= policies.at(name).denied;
    }
    return out;
  }

  // nullopt: the credential is refused.
  std::optional<ModelCaller> caller(const ModelCredential& shown, WallTime now) const {
    if (shown.expires <= now) return std::nullopt;
    unsigned limit = shown.policy ? shown.policy->passed() : kAllModelActions;
    int number = shown.user;
    std::set<std::string> claims = shown.claims;
    if (shown.key != 0) {
      const auto found = numbered(keys, shown.key);
      if (found == keys.end()) return std::nullopt;
      const ModelKey& key = found->second;
      const ModelUser& holder = numbered(users, key.user)->second;
      if (!key.enabled || key.expires <= now || !holder.enabled) return std::nullopt;
      if (key.policy) limit &= key.policy->passed();
      for (const ModelPolicy& each : key.inherited)
        limit &= each.passed();
      if (key.claims && *key.claims != holder.last_sign_in) {
        ModelPolicy first = policy_of(holder, *key.claims).value_or(ModelPolicy());
        if (settings.own_keys) first.allowed |= kOwnKeys;
        limit &= first.passed();
      }
      if (number == 0 && key.claims) claims = holder.last_sign_in;
      if (number == 0) number = key.user;
    }
    const auto user = numbered(users, number);
    if (user == users.end() || !user->second.enabled) return std::nullopt;
    const auto policy = policy_of(user->second, claims);
    const ModelPolicy own = policy.value_or(ModelPolicy());
    return ModelCaller{user->first, limit & ~own.denied, own.allowed,
                       policy || user->second.federated || settings.strict};
  }

  // `owner`: the name of the user who owns the bucket, for kRead and kWrite.
  bool allows(const ModelCaller& who, ModelAction action, const std::string& owner = {}) const {
    if ((who.possible & action) == 0) return false;
    const bool granted = (who.granted & action) != 0;
    if (action == kOwnKeys) return granted || settings.own_keys;
    if (action == kManageUsers) return granted;
    return who.governed ? granted && tenant_of_name(owner) == tenant_of_name(who.name)
                        : owner == who.name;
  }
};

}  // namespace drumlin::identity::test
