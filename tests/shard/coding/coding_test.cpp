// Erasure coding entry by entry: when bodies switch, and when fragments become garbage.
#include <gtest/gtest.h>

#include "shard/coding/rows.h"
#include "shard/invariants/check_rows.h"
#include "shard/large/rows.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct CodingTest : testing::Test {
  void SetUp() override {
    r.open_row();
    for (uint32_t level = 1; level <= kErasureCoding; ++level)
      r.run(RaiseLevel{level, std::string(kFeatures.at(level))});
  }
  void TearDown() override { EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), ""); }

  // A body of one stripe.
  uint64_t put_body(const std::string& key) {
    PutLarge large;
    static_cast<Put&>(large) = put(key, {});
    large.large = {r.run(BeginBody{"b", kIncarnation, 1, 2, 3}).version, 15, 10, {1, 2}};
    EXPECT_EQ(r.run(large).code, Code::kOk);
    return large.large.number;
  }
  Reply begin(uint64_t set = 0) { return r.run(BeginCoding{set, {2, 1}, {1, 2, 3}}); }
  Code finish(uint64_t attempt, uint64_t body) {
    return r.run(FinishCoding{attempt, {{body, {7, 8, 9}}}}).code;
  }
  Stripes stripes() { return read_stripes(r.kv, r.shard.keys()).value(); }
  Verdict verdict(uint64_t body, uint64_t attempt, uint64_t assignment, uint64_t node = 0) {
    return judge_fragment(r.kv, r.shard.keys(), stripes(), r.shard.applied(),
                          {body, attempt, 1, assignment}, node)
        .value();
  }
  bool needs_copy(uint64_t body) { return needs_copies(r.kv, r.shard.keys(), body).value(); }

  Replica r;
};

TEST_F(CodingTest, FragmentsLastFromTheirAttemptUntilTheyAreForgotten) {
  const uint64_t body = put_body("k");
  const uint64_t attempt = body_number(r.shard.applied() + 1, r.term);
  EXPECT_EQ(verdict(body, attempt, attempt), Verdict::kUndecided);
  ASSERT_EQ(begin().version, attempt);
  EXPECT_EQ(verdict(body, attempt, attempt), Verdict::kUndecided);
  EXPECT_TRUE(needs_copy(body));
  ASSERT_EQ(finish(attempt, body), Code::kOk);
  EXPECT_EQ(r.applied.coded, std::vector{body});
  EXPECT_FALSE(needs_copy(body));
  EXPECT_EQ(verdict(body, attempt, attempt), Verdict::kNeeded);
  r.run(del("k"));
  EXPECT_EQ(verdict(body, attempt, attempt), Verdict::kNeeded);
  EXPECT_TRUE(layout_of(r.kv, r.shard.keys(), body).value().has_value());
  r.run(ForgetFragments{{{body, attempt}}});
  EXPECT_EQ(verdict(body, attempt, attempt), Verdict::kGarbage);
  EXPECT_TRUE(stripes().sets.empty());
}

TEST_F(CodingTest, ADroppedAttemptSwitchesNothing) {
  const uint64_t body = put_body("k");
  const uint64_t first = begin().version;
  const uint64_t second = begin(first).version;
  EXPECT_EQ(verdict(body, first, first), Verdict::kGarbage);
  EXPECT_EQ(finish(first, body), Code::kAborted);
  r.run(MoveSlot{first, 1, 4});
  EXPECT_EQ(finish(second, body), Code::kAborted);
  EXPECT_TRUE(needs_copy(body));
}

TEST_F(CodingTest, ADeletedBodyIsNotRevived) {
  const uint64_t body = put_body("k");
  const uint64_t attempt = begin().version;
  r.run(del("k"));
  EXPECT_EQ(finish(attempt, body), Code::kOk);
  EXPECT_FALSE(read_large_body(r.kv, r.shard.keys(), body).value().has_value());
  EXPECT_EQ(verdict(body, attempt, attempt), Verdict::kGarbage);
}

TEST_F(CodingTest, ASlotThatReturnsToItsNodeHasANewAssignment) {
  const uint64_t body = put_body("k");
  const uint64_t set = begin().version;
  ASSERT_EQ(finish(set, body), Code::kOk);
  const uint64_t away = r.run(MoveSlot{set, 1, 4}).version;
  EXPECT_EQ(begin(set).code, Code::kAborted);
  EXPECT_EQ(verdict(body, set, set), Verdict::kNeeded);
  EXPECT_EQ(verdict(body, set, away), Verdict::kNeeded);
  EXPECT_EQ(r.run(SwitchSlot{set, 1, set}).code, Code::kAborted);
  ASSERT_EQ(r.run(SwitchSlot{set, 1, away}).code, Code::kOk);
  const uint64_t back = r.run(MoveSlot{set, 1, 2}).version;
  EXPECT_EQ(verdict(body, set, set, 2), Verdict::kStray);
  EXPECT_EQ(verdict(body, set, back, 2), Verdict::kNeeded);
}

TEST_F(CodingTest, AFragmentOnAnotherNodeIsAStrayWhileItsBodyExists) {
  const uint64_t body = put_body("k");
  const uint64_t set = begin().version;
  ASSERT_EQ(finish(set, body), Code::kOk);
  EXPECT_EQ(verdict(body, set, set, 2), Verdict::kNeeded);
  EXPECT_EQ(verdict(body, set, set, 1), Verdict::kStray);
  r.run(del("k"));
  r.run(ForgetFragments{{{body, set}}});
  EXPECT_EQ(verdict(body, set, set, 1), Verdict::kGarbage);
}

TEST_F(CodingTest, CodingAgainRetiresTheFormerFragments) {
  const uint64_t body = put_body("k");
  const uint64_t first = begin().version;
  ASSERT_EQ(finish(first, body), Code::kOk);
  const uint64_t second = begin().version;
  ASSERT_EQ(finish(second, body), Code::kOk);
  EXPECT_EQ(layout_of(r.kv, r.shard.keys(), body).value().value().set.id, second);
  EXPECT_EQ(verdict(body, first, first), Verdict::kNeeded);
  r.run(ForgetFragments{{{body, first}, {body, second}}});
  EXPECT_EQ(verdict(body, first, first), Verdict::kGarbage);
  EXPECT_EQ(verdict(body, second, second), Verdict::kNeeded);
}

// Files are deleted because of these entries, so a power cut must not take them.
TEST_F(CodingTest, ABodyWhoseSetWasLostInASalvageIsCounted) {
  const uint64_t body = put_body("k");
  ASSERT_EQ(finish(begin().version, body), Code::kOk);
  EXPECT_EQ(count_bodies_without_set(r.kv, r.shard.keys()).value(), 0U);
  kv::Batch loss;
  loss.remove(r.shard.keys().stripes());
  ASSERT_TRUE(r.kv.write(loss, kv::Access::kBlocking).ok());
  EXPECT_EQ(count_bodies_without_set(r.kv, r.shard.keys()).value(), 1U);
}

TEST(CodingCommands, AreSyncedUnderEveryPolicy) {
  const auto is_synced = [](Payload payload) {
    Command command;
    command.payload = std::move(payload);
    return needs_sync(encode(command));
  };
  EXPECT_TRUE(is_synced(BeginCoding{}));
  EXPECT_TRUE(is_synced(FinishCoding{}));
  EXPECT_TRUE(is_synced(MoveSlot{}));
  EXPECT_TRUE(is_synced(SwitchSlot{}));
  EXPECT_TRUE(is_synced(ForgetFragments{}));
  EXPECT_FALSE(is_synced(Put{}));
}

}  // namespace
}  // namespace drumlin::shard::test
