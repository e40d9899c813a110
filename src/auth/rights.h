// Rights: the identity-based policies of a caller, from its user, its groups and its session.
//
// A user without policies has full access to its own buckets. A user with policies may do only what
// they allow, on any bucket; ownership then grants nothing. The session policy of temporary
// credentials grants nothing by itself: it only limits the session.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "auth/policy/user_policy.h"

namespace drumlin::auth {

struct Rights {
  struct Named {
    std::string name;  // for messages
    UserPolicy policy;
  };
  std::vector<Named> policies;
  std::optional<UserPolicy> session;
  bool federated = false;  // a user of single sign-on may do nothing without a policy

  bool govern() const { return federated || !policies.empty(); }
  bool ask_about(PolicyKey key, std::string_view action, std::string_view path,
                 const PolicyContext& context) const;
  // Whether a statement with the effect Deny matches.
  bool deny(std::string_view action, std::string_view path, const PolicyContext& context) const;
  // Whether a policy of the user allows the action. kPermissionDenied: a policy denies it, or the
  // session policy does not allow it; the message says which.
  Result<bool> allow(std::string_view action, std::string_view path,
                     const PolicyContext& context) const;
};

}  // namespace drumlin::auth
