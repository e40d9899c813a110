// Policies of users: what they may say, what they decide, and how that joins what owners, buckets
// and sessions decide.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html
#include "auth/policy/user_policy.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "auth/access.h"
#include "auth/rights.h"
#include "base/rng.h"

namespace drumlin::auth {
namespace {

using Decided = PolicyDecision::Effect;

std::string rule(const std::string& effect, const std::string& action, const std::string& resource,
                 const std::string& more = "") {
  return R"({"Effect": ")" + effect + R"(", "Action": ")" + action + R"(", "Resource": ")" +
         resource + "\"" + more + "}";
}

UserPolicy policy_of(const std::string& statements) {
  std::string detail;
  auto out =
      UserPolicy::parse(R"({"Version": "2012-10-17", "Statement": [)" + statements + "]}", &detail);
  DRUMLIN_CHECK(out.ok(), out.status().message(), " ", detail);
  return *out;
}

Decided decided(const UserPolicy& policy, std::string_view action, std::string_view path) {
  return policy.evaluate(action, path, PolicyContext(PolicyCaller())).effect;
}

TEST(UserPolicy, ResourcesAreBucketsObjectsAndNamespaces) {
  const UserPolicy logs = policy_of(rule("Allow", "*", "arn:aws:s3:::logs*"));
  EXPECT_EQ(decided(logs, "s3:ListBucket", "logs"), Decided::kAllow);
  EXPECT_EQ(decided(logs, "s3:GetObject", "logs/a/b"), Decided::kAllow);
  EXPECT_EQ(decided(logs, "s3:GetObject", "logs-2/a"), Decided::kAllow);
  EXPECT_EQ(decided(logs, "s3:GetObject", "log/a"), Decided::kNone);
  EXPECT_EQ(decided(logs, "kv:GetValue", "~logs/a"), Decided::kNone);
  const UserPolicy values = policy_of(rule("Allow", "kv:Get*", "arn:drumlin:kv:::logs/*"));
  EXPECT_EQ(decided(values, "kv:GetValue", "~logs/a"), Decided::kAllow);
  EXPECT_EQ(decided(values, "kv:PutValue", "~logs/a"), Decided::kNone);
  EXPECT_EQ(decided(values, "s3:GetObject", "logs/a"), Decided::kNone);
  const UserPolicy all = policy_of(rule("Allow", "s3:ListAllMyBuckets", "*"));
  EXPECT_EQ(decided(all, "s3:ListAllMyBuckets", ""), Decided::kAllow);
}

TEST(UserPolicy, StatementsAboutOtherServicesAreIgnored) {
  const UserPolicy mixed =
      policy_of(rule("Allow", "ec2:RunInstances", "*") + "," +
                rule("Deny", "s3:*", "arn:aws:dynamodb:eu-west-1:123456789012:table/t") + "," +
                rule("Allow", "s3:GetObject", "*"));
  EXPECT_EQ(decided(mixed, "s3:GetObject", "b/k"), Decided::kAllow);
  EXPECT_EQ(decided(mixed, "s3:PutObject", "b/k"), Decided::kNone);
}

TEST(UserPolicy, RefusesInvalidPolicies) {
  const auto refusal = [](const std::string& statement) {
    std::string detail;
    const auto policy = UserPolicy::parse(R"({"Statement": )" + statement + "}", &detail);
    return policy.ok() ? "accepted" : policy.status().message() + " | " + detail;
  };
  EXPECT_EQ(refusal(rule("Allow", "s3:GetObjcet", "*")),
            "Policy has invalid action | statement 1: s3:GetObjcet");
  EXPECT_EQ(refusal(rule("Allow", "GetObject", "*")),
            "Policy has invalid action | statement 1: GetObject");
  EXPECT_EQ(refusal(rule("Allow", "s3:GetObject", "logs/*")),
            "Policy has invalid resource | statement 1: logs/*");
  EXPECT_EQ(refusal(rule("Allow", "s3:GetObject", "arn:aws:s3:::")),
            "Policy has invalid resource | statement 1: arn:aws:s3:::");
  EXPECT_EQ(refusal(rule("Allow", "s3:GetObject", "*", R"(, "NotPrincipal": "*")")),
            "Policy document should not specify a principal. | statement 1");
}

TEST(UserPolicy, BuiltInPoliciesAreValid) {
  for (const BuiltInPolicy& each : built_in_policies())
    EXPECT_TRUE(UserPolicy::parse(each.text).ok()) << each.name;
}

// Random rights and requests, against the rule as a person would say it.
class Cases {
 public:
  explicit Cases(uint64_t seed) : rng_(seed) {}

  struct Plain {
    std::string effect;
    std::string action;
    std::string resource;  // without its ARN; "*" matches anything behind it
  };
  std::vector<Plain> rules(uint64_t min) {
    std::vector<Plain> out;
    for (uint64_t n = rng_.between(min, 3); n > 0; --n) {
      out.push_back({rng_.chance(1, 4) ? "Deny" : "Allow",
                     pick({"s3:*", "s3:GetObject", "s3:PutObject", "s3:ListBucket"}),
                     pick({"*", "b", "b/*", "b/k", "other/*"})});
    }
    return out;
  }
  std::string pick(std::vector<std::string> from) { return rng_.pick(from); }
  Rng& rng() { return rng_; }

 private:
  Rng rng_;
};

std::string text_of_rules(const std::vector<Cases::Plain>& rules) {
  std::string out;
  for (const Cases::Plain& each : rules) {
    out += (out.empty() ? "" : ",") +
           rule(each.effect, each.action,
                (each.resource == "*" ? "" : "arn:aws:s3:::") + each.resource);
  }
  return out;
}

Decided naive(const std::vector<Cases::Plain>& rules, const std::string& action,
              const std::string& path) {
  Decided out = Decided::kNone;
  for (const Cases::Plain& each : rules) {
    const bool open = each.resource.back() == '*';
    const std::string fixed = each.resource.substr(0, each.resource.size() - (open ? 1 : 0));
    const bool there = open ? path.starts_with(fixed) : path == fixed;
    if (!there || (each.action != "s3:*" && each.action != action)) continue;
    if (each.effect == "Deny") return Decided::kDeny;
    out = Decided::kAllow;
  }
  return out;
}

Action action_named(std::string_view name) {
  constexpr Action kAll[] = {"s3:GetObject", "s3:PutObject", "s3:ListBucket"};
  return *std::find_if(std::begin(kAll), std::end(kAll),
                       [&](const Action& each) { return each.name() == name; });
}

TEST(UserPolicyProperty, JoinsWithOwnersBucketsAndSessionsAsTheRuleSays) {
  std::map<bool, int> seen;
  for (uint64_t seed = 1; seed <= 4000; ++seed) {
    Cases make(seed);
    const auto own = make.rules(0);
    const auto session = make.rules(1);
    const auto of_bucket = make.rules(1);
    const bool in_session = make.rng().chance(1, 3);
    const bool bucket_has_policy = make.rng().chance(1, 3);
    const bool owns = make.rng().chance(1, 2);
    const std::string action = make.pick({"s3:GetObject", "s3:PutObject", "s3:ListBucket"});
    const std::string key = action == "s3:ListBucket" ? "" : make.pick({"k", "l"});

    Principal who = Principal::of_user(7, "alice");
    Rights rights;
    if (!own.empty()) rights.policies.push_back({"own", policy_of(text_of_rules(own))});
    if (in_session)
      rights.limits.push_back({"the session's policy", {{"", policy_of(text_of_rules(session))}}});
    if (!own.empty() || in_session) who.rights = std::make_shared<const Rights>(rights);

    // Of the bucket's rules those that its policy can have.
    std::string statements;
    std::vector<Cases::Plain> kept;
    for (const Cases::Plain& each : of_bucket) {
      const bool objects = each.resource.starts_with("b/");
      const bool fits = each.action == "s3:*" || (each.action == "s3:ListBucket") != objects;
      if ((!objects && each.resource != "b") || !fits) continue;
      kept.push_back(each);
      statements +=
          (statements.empty() ? "" : ",") +
          rule(each.effect, each.action, "arn:aws:s3:::" + each.resource, R"(, "Principal": "*")");
    }
    std::optional<BucketPolicy> policy;
    if (bucket_has_policy && !kept.empty()) {
      policy = *BucketPolicy::parse(R"({"Statement": [)" + statements + "]}", "b");
    }
    BucketRules rules;
    rules.policy = policy ? &*policy : nullptr;
    const ObjectRules object;
    const Resource on{"b", owns ? 7 : 8, key, &rules, &object};
    RequestFacts in;
    in.context = std::make_shared<const PolicyContext>(policy_caller(who, "ROOT"));

    const std::string path = key.empty() ? "b" : "b/" + key;
    const Decided by_own = naive(own, action, path);
    const Decided by_bucket = policy ? naive(kept, action, path) : Decided::kNone;
    const bool denied = by_own == Decided::kDeny || by_bucket == Decided::kDeny ||
                        (in_session && naive(session, action, path) != Decided::kAllow);
    const bool allowed =
        by_own == Decided::kAllow || by_bucket == Decided::kAllow || (own.empty() && owns);
    const Status answer = authorize(who, action_named(action), on, in);
    ASSERT_EQ(answer.ok(), !denied && allowed)
        << "seed " << seed << ": " << action << " " << path << "\nown " << text_of_rules(own)
        << "\nsession " << (in_session ? text_of_rules(session) : "none") << "\nbucket "
        << (policy ? statements : "none") << "\nowns " << owns << "\n"
        << answer.message();
    ++seen[answer.ok()];
  }
  EXPECT_GT(seen[true], 500);
  EXPECT_GT(seen[false], 500);
}

TEST(NewPolicies, MayNotDependOnAKeyThatNeverHasAValue) {
  const auto is_taken = [](const std::string& effect, const std::string& test,
                           const std::string& key, const std::string& action = "s3:*") {
    const std::string text = R"({"Statement": {"Resource": "*", "Effect": ")" + effect +
                             R"(", "Action": ")" + action + R"(", "Condition": {")" + test +
                             R"(": {")" + key + R"(": "x"}}}})";
    EXPECT_TRUE(UserPolicy::parse(text).ok()) << "stored policies stay in force";
    return UserPolicy::parse_new(text).ok();
  };
  EXPECT_FALSE(is_taken("Deny", "StringEquals", "aws:SecureTranport"));
  EXPECT_FALSE(is_taken("Deny", "StringEquals", "aws:RequestTag/team"));
  EXPECT_FALSE(is_taken("Allow", "StringNotEquals", "aws:NewKey"));
  EXPECT_TRUE(is_taken("Allow", "StringEquals", "aws:NewKey")) << "it opens nothing";
  EXPECT_TRUE(is_taken("Deny", "StringNotEquals", "aws:SourceVpce")) << "absent at Amazon, too";
  EXPECT_TRUE(is_taken("Deny", "StringEquals", "aws:TagKeys", "ec2:*"));
}

}  // namespace
}  // namespace drumlin::auth
