// What the checker of audits lets pass, and what not.
#include "sim/check/audit_checker.h"

#include <gtest/gtest.h>

namespace drumlin::sim {
namespace {

const GroupId kGroup{4};
const NodeId kOne{1};
const NodeId kTwo{2};
const NodeId kThree{3};
constexpr LogIndex kAt{9};

struct AuditCheckerTest : ::testing::Test {
  Verdict verdict;
  int felt = 0;
  AuditChecker checker{verdict, [](GroupId, LogIndex) { return size_t{3}; }, [this] { ++felt; }};
};

TEST_F(AuditCheckerTest, EqualReplicasAreFine) {
  checker.audited(kOne, kGroup, kAt, 7);
  checker.audited(kTwo, kGroup, kAt, 7);
  checker.audited(kTwo, kGroup, kAt + 1, 8);
  EXPECT_FALSE(verdict.violated());
}

TEST_F(AuditCheckerTest, WhoDiffersWithoutHavingBeenMadeToIsAFailure) {
  checker.audited(kOne, kGroup, kAt, 7);
  checker.audited(kTwo, kGroup, kAt, 6);
  EXPECT_EQ(verdict.checker(), "digest");
}

TEST_F(AuditCheckerTest, OnlyTheNextEntryOfTheOneReplicaIsSpoiled) {
  checker.spoil(kTwo, kGroup);
  const auto rows = [&](NodeId node) {
    kv::Batch batch;
    checker.applying(node, kGroup, "rows", batch);
    checker.applied(node, kGroup);
    return batch.changes().size();
  };
  EXPECT_EQ(rows(kOne), 0u);
  EXPECT_EQ(rows(kTwo), 1u);
  EXPECT_EQ(rows(kTwo), 0u);
  EXPECT_EQ(felt, 1);
  checker.audited(kOne, kGroup, kAt, 7);
  checker.audited(kTwo, kGroup, kAt, 6);
  EXPECT_FALSE(verdict.violated());
}

TEST_F(AuditCheckerTest, OnlyAMajorityMakesAReplicaGiveItsStateUp) {
  checker.spoil(kOne, kGroup);
  checker.audited(kOne, kGroup, kAt, 6);
  checker.audited(kTwo, kGroup, kAt, 7);
  checker.audited(kThree, kGroup, kAt, 7);
  checker.diverged(kOne, kGroup, kAt, 7);
  EXPECT_FALSE(verdict.violated());
  checker.diverged(kTwo, kGroup, kAt, 6);
  EXPECT_EQ(verdict.checker(), "audit");
}

TEST_F(AuditCheckerTest, AStateThatIsKnownToBeWrongServesNothing) {
  checker.spoil(kOne, kGroup);
  for (const NodeId node : {kTwo, kThree})
    checker.audited(node, kGroup, kAt, 7);
  checker.diverged(kOne, kGroup, kAt, 7);
  checker.served(kTwo, kGroup);
  checker.has_another_state(kOne, kGroup);
  checker.served(kOne, kGroup);
  EXPECT_FALSE(verdict.violated());
  checker.diverged(kOne, kGroup, kAt, 7);
  checker.served(kOne, kGroup);
  EXPECT_EQ(verdict.checker(), "audit");
}

}  // namespace
}  // namespace drumlin::sim
