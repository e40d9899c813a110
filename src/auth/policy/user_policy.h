// Policies of users and groups, in the language of Amazon's IAM: what a user may do with any
// bucket.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/access_policies_identity-vs-resource.html
//
// They are like bucket policies (auth/policy/policy.h), but have no principals and may name any
// resource: "arn:aws:s3:::BUCKET/KEY", "arn:drumlin:kv:::NAMESPACE/KEY" for the key-value API, and
// "*". A wildcard also matches "/". Statements about AWS services other than S3, IAM and
// STS are accepted and ignored.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "auth/policy/policy.h"

namespace drumlin::auth {

// Copies share the parsed statements.
class UserPolicy {
 public:
  // kInvalidArgument with the cause. `detail`, if given, receives the location.
  static Result<UserPolicy> parse(std::string_view text, std::string* detail = nullptr);
  // The same for a policy that is to be set, with check_condition_keys().
  static Result<UserPolicy> parse_new(std::string_view text, std::string* detail = nullptr);

  // `path` is "BUCKET" or "BUCKET/KEY", or empty for an action that concerns no bucket. Actions
  // of IAM and STS take their resource from PolicyKey::kTarget instead.
  PolicyDecision evaluate(std::string_view action, std::string_view path,
                          const PolicyContext& context) const;
  std::string explain(const PolicyDecision& decision) const;
  // Whether evaluate() may need the key for this request.
  bool asks_about(PolicyKey key, std::string_view action, std::string_view path,
                  const PolicyContext& context) const;
  // As those of BucketPolicy.
  std::vector<std::string> warnings() const;
  bool depends_on_name(const PolicyContext& before, const PolicyContext& after) const;
  // Whether a denial of iam: actions covers the target of `before`, but not that of `after`.
  bool protects_by_name(const PolicyContext& before, const PolicyContext& after) const;

  enum class Effect : bool { kDeny, kAllow };
  // Whether any statement has this effect, even if it is not in force.
  bool has(Effect effect) const;

  // The same statements, of which only those with the effect Deny are in force.
  UserPolicy only_denying() const;
  bool in_force(const PolicyStatement& statement) const;

  const std::vector<PolicyStatement>& statements() const { return *statements_; }

 private:
  using Statements = std::vector<PolicyStatement>;
  explicit UserPolicy(std::shared_ptr<const Statements> statements);
  std::shared_ptr<const Statements> statements_;
  bool only_denies_ = false;
};

// The policies that every cluster offers, besides those that root writes.
struct BuiltInPolicy {
  std::string_view name;
  std::string_view text;
  bool of_amazon = false;  // AWS has a managed policy with this name and these rights
};
// By name.
const std::vector<BuiltInPolicy>& built_in_policies();
const UserPolicy* built_in_policy(std::string_view name);  // null: none has that name

}  // namespace drumlin::auth
