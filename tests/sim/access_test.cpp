// The checker of keys and owners, and the history of the catalogue on which it rests: what they
// must report, and what they must let pass.
#include "sim/check/access.h"

#include <gtest/gtest.h>

namespace drumlin::sim {
namespace {

Instant at(int64_t ms) {
  return Instant(std::chrono::milliseconds(ms));
}

struct CatalogueTest : ::testing::Test {
  // Applies the command at that time. `number`: in its session; 0: a new one.
  void apply(int64_t ms, shard::Payload payload, Code code = Code::kOk, uint64_t number = 0) {
    shard::Command command;
    command.payload = std::move(payload);
    ++index;
    command.session = {1, 1, number != 0 ? number : index, 0};
    shard::Reply reply;
    reply.code = code;
    catalogue.apply(at(ms), LogIndex(index), command, reply);
  }
  void create_key(int64_t ms) {
    apply(ms, shard::CreateUser{"ann"});
    apply(ms, shard::CreateKey{"ann", "K", "secret"});
  }
  // Returns the incarnation.
  uint64_t create_bucket(int64_t ms) {
    apply(ms, shard::CreateBucket{"b", 1, 0, 10, false});
    const uint64_t incarnation = index;
    apply(ms, shard::ActivateBucket{"b", incarnation});
    return incarnation;
  }
  // The checker's finding about a request with the key that began then, and is answered now.
  std::string used(int64_t began, bool refused) const {
    Verdict own;
    AccessChecker(own, catalogue).used("K", at(began), refused);
    EXPECT_EQ(own.evaluations().at("access"), 1u);
    return own.checker();
  }
  bool had_policy(int64_t from, std::string_view policy) {
    return catalogue.bucket("b").held(at(from), [&](const BucketSnapshot& state) {
      return state.exists() && state.setting("policy").value == policy;
    });
  }

  Verdict verdict;
  CatalogueHistory catalogue{verdict};
  uint64_t index = 0;
};

TEST_F(CatalogueTest, AKeyIsGoodASecondAfterItWasMade) {
  EXPECT_EQ(used(500, false), "access") << "it does not exist yet";
  create_key(1000);
  EXPECT_EQ(used(1500, true), "") << "not known there yet";
  EXPECT_EQ(used(1500, false), "");
  EXPECT_EQ(used(2000, true), "") << "the second is not over";
  EXPECT_EQ(used(2001, true), "access");
  EXPECT_EQ(used(2001, false), "");
}

TEST_F(CatalogueTest, ARevokedKeyIsRefusedAfterASecond) {
  create_key(1000);
  apply(5500, shard::SetKeyState{"K", shard::UserState::kDisabled});
  EXPECT_EQ(used(4000, true), "") << "revoked during the request";
  EXPECT_EQ(used(6500, false), "") << "begun in time";
  EXPECT_EQ(used(6501, false), "access");
  EXPECT_EQ(used(6501, true), "");
}

TEST_F(CatalogueTest, RefusedAndRepeatedCommandsChangeNothing) {
  create_key(1000);
  const uint64_t creation = index;
  apply(2000, shard::DeleteKey{"K"}, Code::kNotFound);
  EXPECT_EQ(used(4000, true), "access");
  apply(5000, shard::DeleteKey{"K"});
  apply(6000, shard::CreateKey{"ann", "K", "secret"}, Code::kOk, creation);
  EXPECT_EQ(used(8000, false), "access");
}

TEST_F(CatalogueTest, AUserOfTheSameNameInheritsNothing) {
  create_key(1000);
  apply(1000, shard::PutPolicy{"own", "A"});
  apply(1000, shard::PutPolicy{"shared", "B"});
  apply(1000, shard::AttachPolicy{"own", "ann"});
  apply(1000, shard::CreateGroup{"team"});
  apply(1000, shard::AttachPolicy{"shared", "team", /*to_group=*/true});
  apply(1000, shard::JoinGroup{"team", "ann"});
  EXPECT_EQ(catalogue.users().latest().policies_of("ann"), "AB");
  apply(2000, shard::DeleteUser{"ann"});
  apply(2000, shard::CreateUser{"ann"});
  EXPECT_EQ(catalogue.users().latest().policies_of("ann"), "");
  EXPECT_EQ(used(3001, false), "access");
}

TEST_F(CatalogueTest, BothSettingsHoldUntilTheChangeHasEnded) {
  const uint64_t incarnation = create_bucket(1000);
  apply(2000, shard::Configure{"b", incarnation, 1, "policy", "public", false});
  EXPECT_TRUE(had_policy(2500, ""));
  EXPECT_TRUE(had_policy(2500, "public"));
  EXPECT_TRUE(catalogue.may_be_changing("b", at(2500)));
  apply(3000, shard::FinishReopen{"b", incarnation, 2});
  EXPECT_TRUE(had_policy(3000, ""));
  EXPECT_FALSE(had_policy(3001, ""));
  EXPECT_FALSE(catalogue.may_be_changing("b", at(3001)));
}

TEST_F(CatalogueTest, ABucketOfTheSameNameInheritsNothing) {
  const uint64_t incarnation = create_bucket(1000);
  apply(2000, shard::Configure{"b", incarnation, 1, "policy", "public", false});
  apply(2000, shard::FinishReopen{"b", incarnation, 2});
  apply(3000, shard::BeginDelete{"b"});
  EXPECT_FALSE(catalogue.may_be_missing("b", at(2000)));
  apply(3000, shard::DecideDelete{"b", incarnation, 2, true});
  apply(3000, shard::FinishRemove{"b", incarnation});
  create_bucket(4000);
  EXPECT_TRUE(catalogue.may_be_missing("b", at(4000)));
  EXPECT_FALSE(catalogue.may_be_missing("b", at(4001)));
  EXPECT_FALSE(had_policy(3001, "public"));
  EXPECT_FALSE(verdict.violated());
}

TEST_F(CatalogueTest, ADecisionCountsOnlyForItsOwnAttempt) {
  const uint64_t incarnation = create_bucket(1000);
  apply(2000, shard::BeginDelete{"b"});
  apply(2000, shard::DecideDelete{"b", incarnation, 1, false});
  apply(2000, shard::FinishReopen{"b", incarnation, 2});
  apply(3000, shard::BeginDelete{"b"});
  apply(3000, shard::DecideDelete{"b", incarnation, 1, true}, Code::kAborted);
  EXPECT_FALSE(verdict.violated());
  apply(3000, shard::DecideDelete{"b", incarnation, 1, true});
  EXPECT_EQ(verdict.checker(), "bucket");
}

TEST_F(CatalogueTest, AnIntruderIsGrantedNothing) {
  AccessChecker checker(verdict, catalogue);
  checker.intruded("GET", false, "403 AccessDenied");
  EXPECT_FALSE(verdict.violated());
  checker.intruded("GET", true, "200");
  EXPECT_EQ(verdict.checker(), "owner");
  EXPECT_EQ(verdict.evaluations().at("owner"), 2u);
}

}  // namespace
}  // namespace drumlin::sim
