#include "auth/policy/user_policy.h"

#include <algorithm>
#include <utility>

#include <map>

#include "auth/policy/statement.h"
#include "auth/policy/warnings.h"

namespace drumlin::auth {

UserPolicy::UserPolicy(std::shared_ptr<const Statements> statements)
    : statements_(std::move(statements)) {}

Result<UserPolicy> UserPolicy::parse(std::string_view text, std::string* detail) {
  DRUMLIN_ASSIGN(Statements statements, parse_policy(text, {}, detail));
  return UserPolicy(std::make_shared<const Statements>(std::move(statements)));
}

Result<UserPolicy> UserPolicy::parse_new(std::string_view text, std::string* detail) {
  if (text.size() > kMaxPolicyBytes) {
    return Status(Code::kInvalidArgument, "Policy document exceeds the maximum allowed size of " +
                                              std::to_string(kMaxPolicyBytes) + " bytes");
  }
  DRUMLIN_ASSIGN(UserPolicy out, parse(text, detail));
  DRUMLIN_TRY(check_condition_keys(*out.statements_));
  return out;
}

PolicyDecision UserPolicy::evaluate(std::string_view action, std::string_view path,
                                    const PolicyContext& context) const {
  const PolicyDecision decision = decide(*statements_, action, path, context);
  const bool allows = decision.effect == PolicyDecision::Effect::kAllow;
  return allows && only_denies_ ? PolicyDecision() : decision;
}

std::string UserPolicy::explain(const PolicyDecision& decision) const {
  return auth::explain(*statements_, decision);
}

bool UserPolicy::has(Effect effect) const {
  return std::ranges::count(*statements_, effect == Effect::kAllow, &PolicyStatement::allows) > 0;
}

UserPolicy UserPolicy::only_denying() const {
  UserPolicy out = *this;
  out.only_denies_ = true;
  return out;
}

bool UserPolicy::in_force(const PolicyStatement& statement) const {
  return !statement.allows || !only_denies_;
}

bool UserPolicy::asks_about(PolicyKey key, std::string_view action, std::string_view path,
                            const PolicyContext& context) const {
  const size_t number = policy_action(action);
  return std::ranges::any_of(*statements_, [&](const PolicyStatement& each) {
    return in_force(each) && each.asks_about(key, number, path, context);
  });
}

std::vector<std::string> UserPolicy::warnings() const {
  return warnings_of(*statements_);
}

bool UserPolicy::depends_on_name(const PolicyContext& before, const PolicyContext& after) const {
  return std::ranges::any_of(*statements_, [&](const PolicyStatement& each) {
    return each.depends_on_name(before, after);
  });
}

bool UserPolicy::protects_by_name(const PolicyContext& before, const PolicyContext& after) const {
  return std::ranges::any_of(*statements_, [&](const PolicyStatement& each) {
    return !each.allows && each.identity && each.identity->covers_target(before) &&
           !each.identity->covers_target(after);
  });
}

const std::vector<BuiltInPolicy>& built_in_policies() {
  static const std::vector<BuiltInPolicy> kAll = {
      {"AmazonS3FullAccess", R"({
  "Version": "2012-10-17",
  "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]
})",
       true},
      {"AmazonS3ReadOnlyAccess", R"({
  "Version": "2012-10-17",
  "Statement": [{"Effect": "Allow", "Action": ["s3:Get*", "s3:List*"], "Resource": "*"}]
})",
       true},
      {"admin", R"({
  "Version": "2012-10-17",
  "Statement": {"Effect": "Allow", "Action": ["admin:*", "s3:*", "kv:*"], "Resource": "*"}
})"},
      {"own-buckets", R"({
  "Version": "2012-10-17",
  "Statement": [
    {"Effect": "Allow", "Action": ["s3:CreateBucket", "kv:CreateNamespace"], "Resource": "*"},
    {
      "Effect": "Allow", "Action": ["s3:*", "kv:*"], "Resource": "*",
      "Condition": {"StringEquals": {"aws:ResourceAccount": "${aws:PrincipalAccount}"}}
    }
  ]
})"},
      {"readonly", R"({
  "Version": "2012-10-17",
  "Statement": {
    "Effect": "Allow",
    "Action": ["s3:Get*", "s3:List*", "kv:Get*", "kv:List*"],
    "Resource": "*"
  }
})"},
      {"readwrite", R"({
  "Version": "2012-10-17",
  "Statement": {"Effect": "Allow", "Action": ["s3:*", "kv:*"], "Resource": "*"}
})"},
      {"writeonly", R"({
  "Version": "2012-10-17",
  "Statement": {
    "Effect": "Allow",
    "Action": ["s3:PutObject", "s3:AbortMultipartUpload", "kv:PutValue"],
    "Resource": "*"
  }
})"},
  };
  return kAll;
}

const UserPolicy* built_in_policy(std::string_view name) {
  static const auto kParsed = [] {
    std::map<std::string_view, UserPolicy> out;
    for (const BuiltInPolicy& each : built_in_policies())
      out.emplace(each.name, UserPolicy::parse(each.text).value());
    return out;
  }();
  const auto found = kParsed.find(name);
  return found == kParsed.end() ? nullptr : &found->second;
}

}  // namespace drumlin::auth
