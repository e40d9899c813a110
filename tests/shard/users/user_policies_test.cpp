// Policies and groups of users as the catalogue shard keeps them.
#include <gtest/gtest.h>

#include "shard/users/codec.h"
#include "shard/users/old_limits.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

using Names = std::vector<std::string>;

struct UserPoliciesTest : ::testing::Test {
  UserPoliciesTest() {
    run(CreateUser{"alice"});
    run(CreateUser{"bob"});
  }
  Code run(auto command) { return (last = r.run(std::move(command), {}, at(9))).code; }
  GetUsersReply table() const {
    return decode_get_users_reply(r.shard.query(r.kv, encode_query(GetUsers{})).value()).value();
  }
  Replica r;
  Reply last;
};

TEST_F(UserPoliciesTest, ATextIsNotReplacedByARequestThatHasNotSeenIt) {
  run(RaiseLevel{kGuardedSettings, "a name"});
  const PutPolicy built_in{.policy = "p", .text = "wide", .only_new = true};
  EXPECT_EQ(run(built_in), Code::kOk);
  EXPECT_EQ(run(PutPolicy{"p", "narrow"}), Code::kOk);
  EXPECT_EQ(run(built_in), Code::kAborted);
  PutEntity next{
      .entity = {EntityKind::kPolicy, "p"}, .policy_text = "v2", .replaced_text = "wide"};
  EXPECT_EQ(run(next), Code::kFailedPrecondition);
  EXPECT_EQ(table().policies.at(0).text, "narrow");
  next.replaced_text = "narrow";
  EXPECT_EQ(run(next), Code::kOk);
}

TEST_F(UserPoliciesTest, AreWrittenReplacedAndDeleted) {
  EXPECT_EQ(run(PutPolicy{"p", "one"}), Code::kOk);
  const uint64_t version = table().version;
  EXPECT_EQ(run(PutPolicy{"p", "two"}), Code::kOk);
  EXPECT_GT(table().version, version) << "or nodes would keep the old text";
  const std::vector<PolicyRecord> expected = {{"p", "two", at(9)}};
  EXPECT_EQ(table().policies, expected);
  EXPECT_EQ(run(PutPolicy{"a/b", "one"}), Code::kInvalidArgument);
  EXPECT_EQ(run(DeletePolicy{"p"}), Code::kOk);
  EXPECT_EQ(run(DeletePolicy{"p"}), Code::kNotFound);
  EXPECT_TRUE(table().policies.empty());
}

TEST_F(UserPoliciesTest, CannotBeDeletedWhileAttached) {
  run(PutPolicy{"p", "text"});
  run(CreateGroup{"g"});
  for (const bool to_group : {false, true}) {
    const std::string holder = to_group ? "g" : "alice";
    EXPECT_EQ(run(AttachPolicy{"none", holder, to_group}), Code::kNotFound);
    EXPECT_EQ(run(AttachPolicy{"p", "none", to_group}), Code::kNotFound);
    EXPECT_EQ(run(AttachPolicy{"p", holder, to_group}), Code::kOk);
    EXPECT_EQ(run(AttachPolicy{"p", holder, to_group}), Code::kOk) << "again";
    const Names held = to_group ? table().groups.at(0).policies : table().users->at(0).policies;
    EXPECT_EQ(held, Names{"p"});
    EXPECT_EQ(run(DeletePolicy{"p"}), Code::kFailedPrecondition);
    EXPECT_NE(last.message.find(holder), std::string::npos);
    EXPECT_EQ(run(AttachPolicy{"p", holder, to_group, false}), Code::kOk);
  }
  EXPECT_EQ(run(DeletePolicy{"p"}), Code::kOk);
}

TEST_F(UserPoliciesTest, GroupsHaveMembersUntilTheyLeaveOrAreDeleted) {
  EXPECT_EQ(run(CreateGroup{"g"}), Code::kOk);
  EXPECT_EQ(run(CreateGroup{"g"}), Code::kAlreadyExists);
  EXPECT_EQ(run(CreateGroup{""}), Code::kInvalidArgument);
  EXPECT_EQ(run(JoinGroup{"none", "alice"}), Code::kNotFound);
  EXPECT_EQ(run(JoinGroup{"g", "none"}), Code::kNotFound);
  EXPECT_EQ(run(JoinGroup{"g", "alice"}), Code::kOk);
  EXPECT_EQ(run(JoinGroup{"g", "bob"}), Code::kOk);
  EXPECT_EQ(table().users->at(0).groups, Names{"g"});
  EXPECT_EQ(run(DeleteGroup{"g"}), Code::kFailedPrecondition);
  EXPECT_EQ(run(JoinGroup{"g", "bob", false}), Code::kOk);
  EXPECT_EQ(run(DeleteUser{"alice"}), Code::kOk);
  EXPECT_EQ(run(DeleteGroup{"g"}), Code::kOk);
  EXPECT_EQ(run(DeleteGroup{"g"}), Code::kNotFound);
}

TEST_F(UserPoliciesTest, AreBounded) {
  const std::string large(20 << 10, 'x');
  size_t written = 0;
  while (run(PutPolicy{"p" + std::to_string(written), large}) == Code::kOk)
    ASSERT_LT(++written, old_limits::kMaxPolicies);
  EXPECT_EQ(last.code, Code::kTooLarge);
  EXPECT_EQ(written, old_limits::kMaxPolicyTexts / large.size());
  EXPECT_EQ(run(PutPolicy{"p0", large}), Code::kOk) << "in place of itself";
  for (size_t i = 0; i < kMaxPoliciesOfOne; ++i)
    EXPECT_EQ(run(AttachPolicy{"p" + std::to_string(i), "alice"}), Code::kOk);
  EXPECT_EQ(run(AttachPolicy{"p" + std::to_string(kMaxPoliciesOfOne), "alice"}), Code::kTooLarge);
  EXPECT_EQ(run(AttachPolicy{"p0", "alice"}), Code::kOk) << "which it has";
  for (size_t i = 0; i < old_limits::kMaxGroups; ++i)
    EXPECT_EQ(run(CreateGroup{"g" + std::to_string(i)}), Code::kOk);
  EXPECT_EQ(run(CreateGroup{"more"}), Code::kTooLarge);
  for (size_t i = 0; i < kMaxGroupsOfUser; ++i)
    EXPECT_EQ(run(JoinGroup{"g" + std::to_string(i), "bob"}), Code::kOk);
  EXPECT_EQ(run(JoinGroup{"g" + std::to_string(kMaxGroupsOfUser), "bob"}), Code::kTooLarge);
}

}  // namespace
}  // namespace drumlin::shard::test
