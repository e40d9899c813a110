// Plan: the changes of identities in one apply(), in an order in which no key has a right that it
// had neither before nor is to have afterwards. Internal to the room.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "setup/changes.h"

namespace drumlin::setup {

// Allowing comes before its opposite, so that a right that stays is never missing, and a user never
// has the default rights in between.
enum class Stage : uint8_t {
  kCreate,   // creates what is not in use yet
  kLock,     // disables users, groups and keys, deletes keys, and replaces secrets
  kSuspend,  // keys, users and groups; skipped unless one of the next six has steps
  kDeny,
  kDenyAndAllow,
  kAllow,
  kStopAllowing,
  kStopDenyingAndAllowing,
  kStopDenying,
  kKeys,
  kUnlock,
};

// While it applies to a key, user or group, that can do nothing. Unlike the state "disabled", it is
// undone by the next run if this one fails.
inline constexpr const char* kSuspendedPolicy =
    R"({"Statement": {"Sid": "SetUpInProgress", "Effect": "Deny", "Action": "*", "Resource": "*"}})";

struct Step {
  Stage stage;
  std::string what;
  std::string method;
  std::string target;
  std::string body = {};
};
using Plan = std::vector<Step>;

// keys.cpp. `present`: the keys in the user's record.
Status plan_keys(Changes& changes, const std::string& user, const boost::json::array& present,
                 const Keys& wanted, Plan& plan);

}  // namespace drumlin::setup
