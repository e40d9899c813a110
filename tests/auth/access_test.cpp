// The policy: as a table of what people expect, and all of it against a second, naive statement of
// the rule.
#include "auth/access.h"

#include <gtest/gtest.h>

#include <vector>

namespace drumlin::auth {
namespace {

const Principal kRoot = Principal::root();
const Principal kAlice = Principal::of_user(1, "alice");
const Principal kMetricsToken = Principal::metrics();
const Principal kStranger;

struct Row {
  const Principal& who;
  Action action;
  Resource on;
  std::optional<uint64_t> expected;
  bool allowed = false;
};
const Resource kNode;
const Resource kAlices{"b", 1, {}};
const Resource kBobs{"b", 2, "key"};
const Resource kRoots{"b", 0, {}};
const Resource kNew{"b", {}, {}};

const Row kRows[] = {
    {kRoot, "s3:GetObject", kBobs, {}, true},
    {kRoot, "s3:GetObject", kBobs, 2, true},
    {kRoot, "s3:GetObject", kBobs, 1, false},
    {kRoot, "s3:CreateBucket", kNew, {}, true},
    {kRoot, "s3:CreateBucket", kNew, 1, true},  // nobody owns it yet
    {kRoot, "admin:ManageUsers", kNode, {}, true},

    {kAlice, "s3:CreateBucket", kNew, {}, true},
    {kAlice, "s3:ListBucket", kAlices, {}, true},
    {kAlice, "s3:DeleteBucket", kAlices, 1, true},
    {kAlice, "s3:DeleteBucket", kAlices, 2, false},
    {kAlice, "s3:GetObject", kBobs, {}, false},
    {kAlice, "s3:GetObject", kBobs, 2, false},
    {kAlice, "s3:ListBucket", kRoots, {}, false},
    {kAlice, "s3:ListBucket", kNew, {}, false},  // whoever looks a bucket up must name its owner
    {kAlice, "admin:ViewStatus", kNode, {}, false},
    {kAlice, "admin:ViewMetrics", kNode, {}, false},

    {kMetricsToken, "admin:ViewMetrics", kNode, {}, true},
    {kMetricsToken, "drumlin:GetHealth", kNode, {}, true},
    {kMetricsToken, "admin:ViewStatus", kNode, {}, false},
    {kMetricsToken, "s3:ListBucket", kRoots, {}, false},
    {kMetricsToken, "s3:CreateBucket", kNew, {}, false},

    {kStranger, "s3:GetObject", kRoots, {}, false},
    {kStranger, "s3:CreateBucket", kNew, {}, false},
    {kStranger, "drumlin:GetHealth", kNode, {}, false},
};

TEST(Access, FollowsTheAccessRules) {
  for (const Row& row : kRows) {
    const Status may = authorize(row.who, row.action, row.on, {row.expected});
    EXPECT_EQ(may.ok(), row.allowed) << row.who.name << " " << row.action.name() << " of owner "
                                     << row.on.owner.value_or(99) << ": " << may.to_string();
    // Of an object the list may say so, which is not known here.
    const bool by_object = row.action == "s3:GetObject" && may.is(Code::kFailedPrecondition);
    EXPECT_TRUE(may.ok() || may.is(Code::kPermissionDenied) || by_object);
  }
}

TEST(Access, ADenialNamesCallerActionAndReason) {
  EXPECT_EQ(authorize(kAlice, "s3:PutObject", kBobs, {}).message(),
            "alice may not s3:PutObject on b/key: the bucket is another's, and not open to it");
  EXPECT_EQ(authorize(kStranger, "admin:ViewStatus", {}, {}).message(),
            "an unknown caller may not admin:ViewStatus: no policy allows it");
}

TEST(Access, TwoActionsMustBothBeAllowed) {
  EXPECT_TRUE(authorize({kMetricsToken, "admin:ViewMetrics", {"drumlin:GetHealth"}}, {}).ok());
  EXPECT_FALSE(authorize({kMetricsToken, "admin:ViewMetrics", {"admin:ViewStatus"}}, {}).ok());
  EXPECT_FALSE(authorize({kMetricsToken, "admin:ViewStatus", {"admin:ViewMetrics"}}, {}).ok());
}

// Bob's bucket: all callers may read public/*, Alice may list and delete, and reading secret/* is
// denied.
TEST(Access, APolicyAllowsOthersAndDeniesTheOwnerToo) {
  const auto policy = BucketPolicy::parse(R"({"Statement": [
      {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
       "Resource": "arn:aws:s3:::b/public/*"},
      {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam:::user/alice"},
       "Action": ["s3:ListBucket", "s3:DeleteObject"],
       "Resource": ["arn:aws:s3:::b", "arn:aws:s3:::b/*"]},
      {"Effect": "Deny", "Principal": "*", "Action": "s3:*",
       "Resource": "arn:aws:s3:::b/secret/*"},
      {"Effect": "Deny", "Principal": "*", "Action": "s3:*BucketPolicy",
       "Resource": "arn:aws:s3:::b"}]})",
                                          "b");
  ASSERT_TRUE(policy.ok()) << policy.status().message();
  const BucketRules rules{&*policy};
  const Principal bob = Principal::of_user(2, "bob");
  const Principal anyone = Principal::anonymous();
  const auto may = [&](const Principal& who, Action action, std::string_view key,
                       std::optional<uint64_t> expected = {}) {
    const auto context = std::make_shared<PolicyContext>(policy_caller(who, "root's key"));
    return authorize(who, action, {"b", 2, key, &rules}, {expected, context});
  };
  EXPECT_TRUE(may(anyone, "s3:GetObject", "public/x").ok());
  EXPECT_TRUE(may(anyone, "s3:GetObject", "public/x", 2).ok());
  EXPECT_FALSE(may(anyone, "s3:GetObject", "public/x", 1).ok());
  EXPECT_FALSE(may(anyone, "s3:GetObject", "x").ok());
  EXPECT_FALSE(may(anyone, "s3:ListBucket", "").ok());
  EXPECT_TRUE(may(kAlice, "s3:ListBucket", "").ok());
  EXPECT_TRUE(may(kAlice, "s3:DeleteObject", "x").ok());
  EXPECT_FALSE(may(kAlice, "s3:PutObject", "x").ok());
  EXPECT_TRUE(may(bob, "s3:PutObject", "x").ok());
  for (const Principal& who : {bob, kAlice, anyone, kRoot}) {
    EXPECT_EQ(may(who, "s3:GetObject", "secret/x").message(),
              who.name +
                  " may not s3:GetObject on b/secret/x: of the bucket's policy, "
                  "statement 3 denies it");
  }
  // The objects of such a request are named later.
  EXPECT_TRUE(may(kAlice, "s3:DeleteObject", "").ok());
  EXPECT_FALSE(may(bob, "s3:DeleteBucketPolicy", "").ok());
  EXPECT_TRUE(may(kRoot, "s3:DeleteBucketPolicy", "").ok());
  EXPECT_FALSE(may(kMetricsToken, "s3:GetObject", "public/x").ok());
  EXPECT_FALSE(may(kStranger, "s3:GetObject", "public/x").ok());
  // Without what the policy asks about nothing is decided.
  EXPECT_TRUE(authorize(bob, "s3:GetObject", {"b", 2, "x", &rules}, {}).is(Code::kUnavailable));
}

bool naive(const Principal& who, std::string_view action, std::optional<uint64_t> owner,
           std::optional<uint64_t> expected) {
  if (who.name == kStranger.name) return false;
  if (who.name == kMetricsToken.name) {
    return action == "admin:ViewMetrics" || action == "drumlin:GetHealth";
  }
  const bool root = who.name == kRoot.name;
  if (action.substr(0, 3) != "s3:") return root;
  if (expected == kNoOwner) return false;
  if (!root && expected && expected != who.user) return false;
  if (!owner) return root || action == "s3:CreateBucket";
  return (root || owner == who.user) && (!expected || expected == owner);
}

// Every combination of what the rule can tell apart. A command that is told owner_filter() must not
// refuse what authorize() allows on a bucket, nor let through what it denies.
TEST(Access, EveryCaseMatchesANaiveModel) {
  const std::vector<std::optional<uint64_t>> owners = {std::nullopt, 0, 1, 2, kNoOwner};
  const Action actions[] = {"s3:GetObject",      "s3:PutObject",      "s3:CreateBucket",
                            "s3:DeleteBucket",   "s3:ListBucket",     "s3:ListAllMyBuckets",
                            "admin:ViewMetrics", "drumlin:GetHealth", "admin:ManageUsers"};
  int allowed = 0;
  for (const Principal& who : {kRoot, kAlice, kMetricsToken, kStranger}) {
    for (const auto& expected : owners) {
      const auto only = owner_filter(who, {expected});
      for (const auto& owner : owners) {
        for (const Action& action : actions) {
          if (owner == kNoOwner) continue;  // never of a bucket
          const bool may = authorize(who, action, {"b", owner, "k"}, {expected}).ok();
          EXPECT_EQ(may, naive(who, action.name(), owner, expected))
              << who.name << " " << action.name() << " " << owner.value_or(99) << " "
              << expected.value_or(99);
          allowed += may ? 1 : 0;
          if (!owner || !action.name().starts_with("s3:")) continue;
          EXPECT_EQ(may, only.ok() && (!*only || **only == *owner)) << who.name;
        }
      }
    }
  }
  EXPECT_GT(allowed, 50);
}

}  // namespace
}  // namespace drumlin::auth
