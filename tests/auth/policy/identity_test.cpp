// Policies about IAM and STS, the spellings of a caller, trust policies, and warnings.
#include <gtest/gtest.h>

#include <algorithm>

#include "auth/access.h"
#include "auth/policy/trust_policy.h"
#include "auth/rights.h"
#include "auth/session_token.h"
#include "base/tenant.h"

namespace drumlin::auth {
namespace {

constexpr std::string_view kOwnAccount = "111122223333";

std::string document_of(const std::string& statement) {
  return R"({"Version": "2012-10-17", "Statement": [{)" + statement + "}]}";
}

UserPolicy user_policy_of(const std::string& statement) {
  return UserPolicy::parse(document_of(statement)).value();
}

Principal user_in_staff(const std::string& name = "alice", uint32_t tenant = 0) {
  Principal out = Principal::of_user(first_user_of(tenant) + 7, name);
  out.account_id = kOwnAccount;
  out.path = "staff/";
  return out;
}

RequestFacts facts_for(const Principal& who) {
  return {{}, std::make_shared<const PolicyContext>(policy_caller(who, "ROOT"))};
}

bool may_assume_reader(const std::string& statement, bool needs_allow = false) {
  Principal who = user_in_staff();
  who.rights = std::make_shared<const Rights>(Rights{{{"p", user_policy_of(statement)}}, {}});
  const IdentityAction action{"sts:AssumeRole", {"role/reader", "role/team/reader"}, needs_allow};
  return authorize_identity(who, action, facts_for(who)).ok();
}

TEST(IdentityAction, ADenialAppliesInEveryForm) {
  for (const char* const rest : {
           R"("Action": "*", "Resource": "*")",
           R"("Action": "STS:assume*")",
           R"("NotAction": "s3:*", "Resource": "*")",
           R"("Action": "sts:*", "Resource": "arn:aws:iam:::role/reader")",
           R"("Action": "sts:*", "Resource": "arn:aws-cn:iam::999999999999:role/team/*")",
           R"("Action": "sts:*", "NotResource": "arn:aws:iam:::role/writer")",
           R"("Action": "sts:*", "Resource": "role/writer")",
           R"("Action": "sts:*", "Condition": {"StringEquals": {"iam:Unknown": "x"}})",
           R"("Action": "sts:*", "Condition": {"StringEquals": {"aws:ResourceTag/a": "x"}})",
           R"("Action": "sts:*", "Condition": {"StringEquals": {"aws:username": "alice"}})",
       }) {
    EXPECT_FALSE(may_assume_reader(R"("Effect": "Deny", )" + std::string(rest))) << rest;
  }
}

TEST(IdentityAction, ADenialOfSomethingElseDoesNot) {
  for (const char* const rest : {
           R"("Action": "s3:*", "Resource": "*")",
           R"("Action": "*", "Resource": "arn:aws:s3:::*")",
           R"("Action": ["iam:*", "admin:*", "sts:GetSessionToken"], "Resource": "*")",
           R"("NotAction": "sts:*", "Resource": "*")",
           R"("Action": "sts:*", "Resource": "arn:aws:iam:::role/writer")",
           R"("Action": "sts:*", "NotResource": "arn:aws:iam:::role/team/*")",
           R"("Action": "sts:*", "Condition": {"StringEquals": {"aws:username": "bob"}})",
       }) {
    EXPECT_TRUE(may_assume_reader(R"("Effect": "Deny", )" + std::string(rest))) << rest;
  }
}

TEST(IdentityAction, AnAllowCountsOnlyIfItIsUnderstood) {
  const auto allows = [](const std::string& rest) {
    return may_assume_reader(R"("Effect": "Allow", "Action": "sts:AssumeRole", )" + rest, true);
  };
  EXPECT_TRUE(allows(R"("Resource": "arn:aws:iam::111122223333:role/team/reader")"));
  EXPECT_FALSE(allows(R"("Resource": "arn:aws:iam::999999999999:role/team/reader")"));
  EXPECT_FALSE(allows(R"("Resource": "role/reader")"));
  EXPECT_FALSE(allows(R"("NotResource": "role/writer")"));
  EXPECT_FALSE(allows(R"("Resource": "*", "Condition": {"Null": {"iam:Unknown": "true"}})"));
}

// Whether a statement of the policy of one of root's buckets applies to the caller.
bool bucket_statement_applies(const Principal& who, bool allows, const std::string& rest) {
  const std::string scope = R"("Action": "s3:ListBucket", "Resource": "arn:aws:s3:::b", )";
  const auto policy = BucketPolicy::parse(
      document_of(allows ? R"("Effect": "Allow", )" + scope + rest
                         : R"("Effect": "Allow", )" + scope +
                               R"("Principal": "*"}, {"Effect": "Deny", )" + scope + rest),
      "b");
  const BucketRules rules{&policy.value()};
  return authorize(who, "s3:ListBucket", {"b", 0, {}, &rules}, facts_for(who)).ok() == allows;
}

std::string if_caller(const std::string& op, const std::string& key, const std::string& value) {
  return R"("Principal": "*", "Condition": {")" + op + R"(": {")" + key + R"(": ")" + value +
         "\"}}";
}

TEST(CallerSpellings, AnArnMayHaveTheAccountAndThePath) {
  for (const std::string arn :
       {"arn:aws:iam:::user/alice", "arn:aws:iam:::user/staff/alice",
        "arn:aws:iam::111122223333:user/alice", "arn:aws:iam::000000000000:user/staff/alice"}) {
    for (const bool allows : {true, false}) {
      const auto applies = [&](const std::string& rest) {
        return bucket_statement_applies(user_in_staff(), allows, rest);
      };
      EXPECT_TRUE(applies(R"("Principal": {"AWS": ")" + arn + "\"}")) << arn;
      EXPECT_TRUE(applies(if_caller("ArnEquals", "aws:PrincipalArn", arn))) << arn;
      EXPECT_TRUE(applies(if_caller("ForAllValues:StringEquals", "aws:PrincipalArn", arn))) << arn;
      EXPECT_FALSE(applies(if_caller("ArnNotEquals", "aws:PrincipalArn", arn))) << arn;
    }
  }
  EXPECT_FALSE(bucket_statement_applies(user_in_staff(), true,
                                        R"("Principal": {"AWS": "arn:aws:iam:::user/x/alice"})"));
}

TEST(CallerSpellings, TheAccountAndPathsOnlyDenyInAnotherTenant) {
  const Principal stranger = user_in_staff("acme/alice", 1);
  for (const std::string& rest :
       {if_caller("StringEquals", "aws:PrincipalAccount", "111122223333"),
        std::string(R"("Principal": {"AWS": "arn:aws:iam:::user/acme/staff/alice"})")}) {
    EXPECT_FALSE(bucket_statement_applies(stranger, true, rest)) << rest;
    EXPECT_TRUE(bucket_statement_applies(stranger, false, rest)) << rest;
  }
  const std::string account = R"("Principal": {"AWS": "arn:aws:iam::111122223333:root"})";
  EXPECT_FALSE(bucket_statement_applies(user_in_staff(), true, account));
  EXPECT_TRUE(bucket_statement_applies(user_in_staff(), false, account));
}

// Whether a match neither grants, nor lifts a denial, but does deny.
bool arn_only_restricts(const Principal& who, const std::string& arn) {
  const std::string like = if_caller("ArnLike", "aws:PrincipalArn", arn);
  return !bucket_statement_applies(who, true, like) && bucket_statement_applies(who, false, like) &&
         bucket_statement_applies(who, false, if_caller("ArnNotLike", "aws:PrincipalArn", arn));
}

TEST(CallerSpellings, WithoutAnAccountIdOtherSpellingsOnlyRestrict) {
  Principal who = user_in_staff();
  who.account_id.clear();
  EXPECT_TRUE(arn_only_restricts(who, "arn:aws:iam:::user/staff*"));
  EXPECT_TRUE(arn_only_restricts(who, "arn:aws:iam::000000000000:user/alice"));
  EXPECT_FALSE(arn_only_restricts(who, "arn:aws:iam:::user/alice"));
}

TEST(CallerSpellings, NobodyPassesForAUserOfAnotherTenant) {
  EXPECT_TRUE(
      arn_only_restricts(user_in_staff("acme/alice", 1), "arn:aws:iam::111122223333:user/*"));
  Principal who = user_in_staff();
  who.shares_arn = true;  // there is a tenant "staff"
  EXPECT_TRUE(arn_only_restricts(who, "arn:aws:iam::*:user/staff/alice"));
  PolicyCaller caller = policy_caller(who, "ROOT");
  EXPECT_FALSE(caller.has_name("staff/alice", /*restricts=*/false));
  EXPECT_TRUE(caller.has_name("staff/alice", /*restricts=*/true));
  caller.foreign = true;
  EXPECT_TRUE(caller.has_name("alice", /*restricts=*/false));
}

TEST(Rename, ADenialMayHaveTheNameAsAVariable) {
  const auto depends = [](const std::string& rest, const std::string& name = "bob") {
    return user_policy_of(R"("Effect": "Deny", "Action": "s3:*", )" + rest)
        .depends_on_name(*facts_for(user_in_staff()).context,
                         *facts_for(user_in_staff(name)).context);
  };
  const std::string locked = R"("Resource": "arn:aws:s3:::data/${aws:username}/locked/*")";
  EXPECT_TRUE(depends(locked));
  EXPECT_FALSE(depends(locked, "alice"));
  EXPECT_FALSE(depends(R"("NotResource": "arn:aws:s3:::data/${aws:username}/*")"));
  EXPECT_FALSE(depends(R"("Resource": "arn:aws:s3:::data/${aws:userid}/*")"));
  const std::string prefix = R"(": {"s3:prefix": "${aws:username}/*"}})";
  EXPECT_TRUE(depends(R"("Resource": "*", "Condition": {"StringLike)" + prefix));
  EXPECT_FALSE(depends(R"("Resource": "*", "Condition": {"StringNotLike)" + prefix));
}

TrustPolicy trust_in(const std::string& principal) {
  return TrustPolicy::parse(
             document_of(R"("Effect": "Allow", "Action": "sts:*", "Principal": )" + principal))
      .value();
}

TEST(TrustPolicy, KnowsWhatEarlierReleasesDoNotUnderstand) {
  const auto is_new = [](const std::string& arn, std::string_view tenant = kDefaultTenant) {
    return trust_in(R"({"AWS": ")" + arn + "\"}").has_new_forms(tenant);
  };
  for (const char* const arn : {"*", "arn:aws:iam:::root", "arn:aws:iam::000000000000:user/a"})
    EXPECT_FALSE(is_new(arn)) << arn;
  for (const char* const arn :
       {"000000000000", "arn:aws:iam::111122223333:root", "arn:aws:iam:::user/acme/a"})
    EXPECT_TRUE(is_new(arn)) << arn;
  EXPECT_FALSE(is_new("arn:aws:iam:::user/acme/a", "acme"));
  EXPECT_TRUE(is_new("arn:aws:iam:::user/acme/staff/a", "acme"));
  const auto is_new_key = [](const std::string& key) {
    return trust_in(R"({"Federated": "arn:aws:iam:::oidc-provider/id"}, )"
                    R"("Condition": {"StringEquals": {")" +
                    key + R"(": "x"}})")
        .has_new_forms(kDefaultTenant);
  };
  EXPECT_FALSE(is_new_key("id:sub") || is_new_key("id:teamName"));
  EXPECT_TRUE(is_new_key("id:Sub") && is_new_key("ID:sub") && is_new_key("id:oaud"));
}

TEST(TrustPolicy, APathInOneOfAnEarlierReleaseAdmitsNobody) {
  TrustPolicy trust =
      trust_in(R"({"AWS": ["arn:aws:iam:::user/staff/alice", "arn:aws:iam:::user/bob"]})");
  EXPECT_TRUE(trust.allows({}, *facts_for(user_in_staff()).context));
  trust.drop_grants_by_path(kDefaultTenant);
  EXPECT_FALSE(trust.allows({}, *facts_for(user_in_staff()).context));
  EXPECT_TRUE(trust.allows({}, *facts_for(user_in_staff("bob")).context));
}

Principal session_of_reader(std::string_view account_id) {
  Principal who = Principal::of_user(7, "role:reader");
  who.account_id = account_id;
  Credential credential;
  credential.session.emplace().name = "job";
  who.credential = std::make_shared<const Credential>(credential);
  return who;
}

TEST(CallerSpellings, ARoleHasItsReleasedValuesWithoutAnAccountId) {
  const Principal who = session_of_reader({});
  const std::string id = canonical_user_id(7, {});
  const auto has_home = [](const Principal& caller, const std::string& home) {
    return user_policy_of(
               R"("Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::b/${aws:userid}/*")")
               .evaluate("s3:GetObject", "b/" + home + "/k", *facts_for(caller).context)
               .effect == PolicyDecision::Effect::kAllow;
  };
  EXPECT_TRUE(has_home(who, id));
  EXPECT_FALSE(has_home(who, id + ":job"));
  EXPECT_TRUE(has_home(session_of_reader(kOwnAccount), id + ":job"));
  for (const bool allows : {true, false}) {
    const auto applies = [&](const char* key, const std::string& value) {
      return bucket_statement_applies(who, allows, if_caller("StringLike", key, value));
    };
    EXPECT_TRUE(applies("aws:userid", id + ":*"));
    EXPECT_TRUE(applies("aws:PrincipalType", "User"));
    EXPECT_EQ(applies("aws:PrincipalType", "AssumedRole"), !allows);
  }
}

TEST(CallerSpellings, ASessionOfARoleKeepsItsOldDenials) {
  const Principal who = session_of_reader(kOwnAccount);
  const std::string id = canonical_user_id(7, {});
  for (const bool allows : {true, false}) {
    const auto applies = [&](const char* op, const char* key, const std::string& value) {
      return bucket_statement_applies(who, allows, if_caller(op, key, value));
    };
    EXPECT_TRUE(applies("StringEquals", "aws:userid", id + ":job"));
    EXPECT_TRUE(applies("StringEquals", "aws:userid", id));
    EXPECT_FALSE(applies("StringNotLike", "aws:userid", id + ":*"));
    EXPECT_TRUE(applies("StringEquals", "aws:PrincipalType", "AssumedRole"));
    EXPECT_EQ(applies("StringEquals", "aws:PrincipalType", "User"), !allows);
    EXPECT_EQ(applies("StringNotEquals", "aws:PrincipalType", "User"), !allows);
  }
}

TEST(TrustPolicy, APublicProviderNeedsAConditionThatNamesItsCustomer) {
  const auto accepts = [](const std::string& op, const std::string& claim,
                          const std::string& value) {
    const std::string host = "token.actions.githubusercontent.com";
    const std::string text = document_of(
        R"("Effect": "Allow", "Action": "sts:*", "Principal": {"Federated": "arn:aws:iam:::oidc-provider/)" +
        host + R"("}, "Condition": {")" + op + R"(": {")" + host + ":" + claim + "\": " + value +
        "}}");
    const bool accepted = TrustPolicy::parse_new(text, {}).ok();
    EXPECT_EQ(TrustPolicy::parse(text).value().open_providers().empty(), accepted) << text;
    return accepted;
  };
  EXPECT_TRUE(accepts("StringLike", "sub", R"(["repo:acme/site:*", "repo:acme@1/site@2:*"])"));
  EXPECT_TRUE(accepts("StringEquals", "Sub", R"("repo:acme/site:pull_request")"));
  EXPECT_TRUE(accepts("StringEquals", "repository_owner_id", R"("1")"));
  EXPECT_FALSE(accepts("StringEquals", "aud", R"("drumlin")"));
  EXPECT_FALSE(accepts("StringLike", "sub", R"("*")"));
  EXPECT_FALSE(accepts("StringLike", "sub", R"(["repo:acme/*", "repo:*/site:*"])"));
  EXPECT_FALSE(accepts("StringLike", "sub", R"("repo*")"));
  EXPECT_TRUE(accepts("StringLike", "repository", R"("acme/*")"));
  EXPECT_FALSE(accepts("StringNotLike", "sub", R"("repo:other/*")"));
  EXPECT_FALSE(accepts("Null", "sub", R"("false")"));
}

std::string warnings_about(const std::string& action, const std::string& resource,
                           const std::string& more = "") {
  return warning_header_value(user_policy_of(R"("Effect": "Deny", "Action": ")" + action +
                                             R"(", "Resource": ")" + resource + "\"" + more)
                                  .warnings());
}

TEST(PolicyWarnings, NameWhatCanNeverMatch) {
  const char* const rows[][3] = {
      {"s3:*", "arn:aws:S3:::data/*", "lower case"},
      {"s3:*", "arn:aws:s3:::/data/*", "remove the slash"},
      {"s3:*", "arn:aws:s3:::Data/*", "lower-case letters"},
      {"s3:*", "arn:aws:s3::::data/*", "lower-case letters"},
      {"s3:*", "arn:aws:s3:::d\\r\\n/*", "d%0D%0A/*"},
      {"s3:*", "arn:aws:s3:::data/", "add *"},
      {"s3:*", "arn:aws:s4:::data/*", "none of the resources"},
      {"s3:GetObject", "arn:aws:s3:::data", "none of the resources"},
      {"s3:ListBucket", "arn:aws:s3:::data/*", "none of the resources"},
      {"kv:GetValue", "arn:aws:s3:::data/*", "none of the resources"},
      {"admin:ManageUsers", "arn:aws:iam:::user/bob", "none of the resources"},
      {"sts:AssumeRole", "arn:aws:iam:::Role/reader", "only user/"},
  };
  for (const auto& row : rows) {
    const std::string text = warnings_about(row[0], row[1]);
    EXPECT_TRUE(text.starts_with("statement 1: ")) << row[1];
    EXPECT_NE(text.find(row[2]), std::string::npos) << text;
  }
  EXPECT_NE(
      warnings_about("s3:GetObject", "*", R"(, "Condition": {"StringLike": {"s3:prefix": "a*"}})"),
      "");
  EXPECT_NE(warnings_about("s3:*", "*", R"(, "Condition": {"StringLike": {"aws:SourceVpc": "*"}})"),
            "");
}

TEST(PolicyWarnings, SoundPoliciesHaveNone) {
  for (const BuiltInPolicy& each : built_in_policies())
    EXPECT_EQ(warning_header_value(built_in_policy(each.name)->warnings()), "") << each.name;
  EXPECT_TRUE(std::ranges::is_sorted(built_in_policies(), {}, &BuiltInPolicy::name));
  EXPECT_EQ(warnings_about("s3:*", "arn:aws:s3:::data/Upper/*"), "");
  EXPECT_EQ(warnings_about("s3:GetObject", "arn:aws:s3:::${aws:username}*"), "");
  EXPECT_EQ(warnings_about("*", "arn:aws:iam:::role/reader"), "");
  EXPECT_EQ(warnings_about("ec2:*", "arn:aws:ec2:::instance/*"), "");
}

TEST(PolicyWarnings, TheHeaderIsBounded) {
  const std::string text =
      warning_header_value(std::vector<std::string>(100, std::string(200, 'x')));
  EXPECT_LT(text.size(), 2100U);
  EXPECT_TRUE(text.ends_with("; and 91 more")) << text;
}

}  // namespace
}  // namespace drumlin::auth
