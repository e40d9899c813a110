// The trust policy of a role: who may assume it.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_principal.html
//
// Statements have a Principal and actions of "sts:", and no Resource. Besides the global condition
// keys they may use sts:ExternalId, sts:RoleSessionName, and "PROVIDER:CLAIM" for a token's claims.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "auth/policy/statement.h"

namespace drumlin::auth {

// The tags of PolicyKey::kOfTrust, besides "PROVIDER:CLAIM".
inline constexpr std::string_view kExternalIdKey = "sts:externalid";
inline constexpr std::string_view kSessionNameKey = "sts:rolesessionname";

class TrustPolicy {
 public:
  // kInvalidArgument with the cause.
  static Result<TrustPolicy> parse(std::string_view text);

  // `provider`: the URL of the token's issuer without its scheme, for AssumeRoleWithWebIdentity.
  // If it is empty, this is AssumeRole by the caller of the context.
  bool allows(std::string_view provider, const PolicyContext& context) const;
  // The claims of that provider's tokens that conditions ask about.
  std::vector<std::string> claims_of(std::string_view provider) const;

 private:
  struct Statement {
    bool allows = false;
    bool by_key = false;    // covers AssumeRole
    bool by_token = false;  // covers AssumeRoleWithWebIdentity
    PolicyPrincipals principals;
    std::vector<std::string> providers;
    std::vector<PolicyCondition> conditions;
  };

  Status add_statement(const PolicyJson& json, bool variables);
  static Status add_actions(const PolicyJson& json, Statement& out);
  static Status add_principal(std::string_view kind, std::string_view text, Statement& out);
  Status add_conditions(const PolicyJson& json, bool variables, Statement& out);

  std::vector<Statement> statements_;
  std::vector<std::string> keys_;  // the tags of all kOfTrust
};

}  // namespace drumlin::auth
