// Batches, and a shard's part in transactions.
#include "shard/txn/types.h"

#include <gtest/gtest.h>

#include "shard/invariants/check_rows.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

Operation operation(Operation::Kind kind, std::string key, std::string_view body = {}) {
  Operation out;
  out.kind = kind;
  out.bucket = "b";
  out.incarnation = kIncarnation;
  out.epoch = 1;
  out.key = std::move(key);
  out.attributes.etag = std::string(body);
  out.body = body;
  return out;
}
Operation write(std::string key, std::string_view body) {
  return operation(Operation::Kind::kPut, std::move(key), body);
}
Operation erase(std::string key) {
  return operation(Operation::Kind::kDelete, std::move(key));
}
Operation check(std::string key, Precondition when) {
  Operation out = operation(Operation::Kind::kCheck, std::move(key));
  out.when = std::move(when);
  return out;
}
Precondition version(uint64_t v) {
  Precondition out;
  out.versions = {v};
  return out;
}
Precondition nothing_there() {
  Precondition out;
  out.absent = true;
  return out;
}

const txn::TransactionId kId{kShard, 1, 2, 3};
const Session kPrepares{1, 2, 3, 0};

struct TransactionsTest : ::testing::Test {
  void SetUp() override {
    r.run(RaiseLevel{kNewestLevel, "a name"});
    r.open_row();
  }
  std::string body_of(const std::string& key) const {
    const auto got = r.get(key);
    return got.object ? got.object->attributes.etag : "none";
  }
  Reply prepare(std::vector<Operation> operations, txn::TransactionId id = kId,
                Session session = {}, bool waits = false) {
    return r.run(Prepare{id, {8}, std::move(operations), waits, {}}, session);
  }
  bool unlocked() const { return r.shard.locks().free(); }
  Replica r;
};

TEST_F(TransactionsTest, ABatchHasAResultForEach) {
  const Reply reply = r.run(
      Batch{{write("a", "1"), check("a", version(99)), erase("a"), write("b", "2")}, false, {}});
  EXPECT_EQ(reply.code, Code::kOk);
  ASSERT_EQ(reply.results.size(), 4u);
  EXPECT_EQ(reply.results[0].code, Code::kOk);
  EXPECT_EQ(reply.results[1].code, Code::kFailedPrecondition);
  EXPECT_EQ(body_of("a"), "none") << "each sees what those before it have done";
  EXPECT_EQ(body_of("b"), "2");
}

TEST_F(TransactionsTest, TogetherIsAllOrNothing) {
  const uint64_t first = r.run(Batch{{write("a", "1"), write("b", "1")}, true, {}}).version;
  Reply refused = r.run(Batch{{write("a", "2"), check("b", version(first + 1))}, true, {}});
  EXPECT_EQ(refused.code, Code::kFailedPrecondition);
  EXPECT_EQ(refused.results[0].code, Code::kOk);
  EXPECT_EQ(refused.results[1].version, first) << "what is there";
  EXPECT_EQ(body_of("a"), "1");
  EXPECT_EQ(r.run(Batch{{write("a", "2"), check("b", version(first))}, true, {}}).code, Code::kOk);
  EXPECT_EQ(body_of("a"), "2");
}

TEST_F(TransactionsTest, NothingIsSeenBeforeTheDecision) {
  const Reply vote = prepare({write("a", "1"), check("b", nothing_there())});
  ASSERT_EQ(vote.code, Code::kOk);
  EXPECT_EQ(body_of("a"), "none");
  EXPECT_EQ(r.run(put("a", "x")).detail, Detail::kLocked);
  EXPECT_EQ(r.run(put("b", "x")).detail, Detail::kLocked) << "its absence was promised";
  EXPECT_EQ(r.run(put("c", "x")).code, Code::kOk);
  const Reply decided = r.run(Decide{kId, true, {}, "answer"});
  EXPECT_EQ(decided.code, Code::kOk);
  EXPECT_EQ(body_of("a"), "1");
  EXPECT_EQ(r.get("a").version, vote.results[0].version) << "as the vote has said";
  EXPECT_TRUE(unlocked());
  EXPECT_EQ(r.run(put("b", "x")).code, Code::kOk);
}

TEST_F(TransactionsTest, ARequestIdHasOneAnswer) {
  const RequestDigest name{1, 2};
  const auto ask = [&] {
    return decode_get_outcome_reply(r.shard.query(r.kv, encode_query(GetOutcome{name})).value())
        .value();
  };
  const auto prepare_named = [&](txn::TransactionId id) {
    return r.run(Prepare{id, {}, {write("a", "1")}, false, name});
  };
  EXPECT_EQ(ask().state, GetOutcomeReply::State::kUnknown);
  ASSERT_EQ(prepare_named(kId).detail, Detail::kNone);
  EXPECT_EQ(ask().state, GetOutcomeReply::State::kUnderWay);
  const txn::TransactionId other{kShard, 1, 2, 4};
  EXPECT_EQ(r.run(Prepare{other, {}, {}, false, name}).detail, Detail::kConflict)
      << "it has the name, if no key";
  EXPECT_EQ(r.run(Decide{kId, true, name, "yes"}).detail, Detail::kAnswered);
  EXPECT_EQ(ask().state, GetOutcomeReply::State::kAnswered);
  const Reply again = prepare_named(other);
  EXPECT_EQ(again.detail, Detail::kAnswered);
  EXPECT_EQ(again.message, "yes");
  EXPECT_TRUE(unlocked());
  EXPECT_EQ(r.run(Decide{other, false, name, "no"}).message, "yes") << "a refusal comes too late";
}

TEST_F(TransactionsTest, ARefusalIsStoredUnderTheRequestId) {
  const RequestDigest name{1, 2};
  const Reply refused = r.run(Decide{{}, false, name, "no"});
  EXPECT_EQ(refused.code, Code::kFailedPrecondition);
  const Reply later = r.run(Prepare{kId, {}, {write("a", "1")}, false, name});
  EXPECT_EQ(later.detail, Detail::kAnswered);
  EXPECT_EQ(later.message, "no");
  EXPECT_TRUE(unlocked());
}

TEST_F(TransactionsTest, AnAbortLeavesNothing) {
  ASSERT_EQ(prepare({write("a", "1")}).code, Code::kOk);
  EXPECT_EQ(r.run(Finish{kId, false}).code, Code::kOk);
  ASSERT_EQ(r.applied.bodies.size(), 1u);
  EXPECT_FALSE(r.applied.bodies[0].put) << "the bytes that Prepare has stored";
  EXPECT_EQ(body_of("a"), "none");
  EXPECT_TRUE(unlocked());
  EXPECT_EQ(r.run(Decide{kId, true, {}, {}}).code, Code::kNotFound) << "too late";
  EXPECT_EQ(body_of("a"), "none");
}

TEST_F(TransactionsTest, TheDecisionIsKeptUntilItIsForgotten) {
  ASSERT_EQ(prepare({write("a", "1")}).code, Code::kOk);
  ASSERT_EQ(r.run(Decide{kId, true, {}, {}}).code, Code::kOk);
  EXPECT_EQ(r.run(Decide{kId, false, {}, {}}).code, Code::kOk) << "who asks hears that";
  ASSERT_EQ(r.shard.locks().open().size(), 1u);
  EXPECT_TRUE(r.shard.locks().open()[0].decided);
  r.run(Forget{{kId}});
  EXPECT_EQ(r.shard.locks().size(), 0u);
}

TEST_F(TransactionsTest, AskingForTheOutcomeAbortsAnUndecidedTransaction) {
  ASSERT_EQ(prepare({write("a", "1")}).code, Code::kOk);
  EXPECT_EQ(r.run(Decide{kId, false, {}, {}}).code, Code::kAborted);
  EXPECT_EQ(r.run(Decide{kId, true, {}, {}}).code, Code::kNotFound);
  EXPECT_EQ(body_of("a"), "none");
}

TEST_F(TransactionsTest, AFenceKeepsALatePrepareOut) {
  EXPECT_EQ(r.run(Fence(), kPrepares).code, Code::kAborted);
  EXPECT_EQ(prepare({write("a", "1")}, kId, kPrepares).code, Code::kAborted);
  EXPECT_TRUE(unlocked());
}

TEST_F(TransactionsTest, ALateFenceGetsTheVote) {
  ASSERT_EQ(prepare({write("a", "1")}, kId, kPrepares).code, Code::kOk);
  EXPECT_EQ(r.run(Fence(), kPrepares).code, Code::kOk);
  EXPECT_FALSE(unlocked());
}

TEST_F(TransactionsTest, ALockedKeyIsAConflictOnlyWithoutWaiting) {
  ASSERT_EQ(prepare({write("a", "1")}).code, Code::kOk);
  const txn::TransactionId other{kShard, 1, 2, 4};
  const Session session{1, 2, 4, 0};
  const Session second{1, 2, 5, 0};
  EXPECT_EQ(prepare({write("a", "2")}, other, session).detail, Detail::kConflict);
  EXPECT_EQ(prepare({write("a", "2")}, other, second, /*waits=*/true).detail, Detail::kLocked);
  r.run(Finish{kId, true});
  EXPECT_EQ(prepare({write("a", "2")}, other, session).detail, Detail::kConflict)
      << "the vote stands";
  EXPECT_EQ(prepare({write("a", "2")}, other, second, /*waits=*/true).code, Code::kOk)
      << "as if it came for the first time";
}

// Else two transactions that ask all their shards at once would wait for each other.
TEST_F(TransactionsTest, OnlyAnOrderedPrepareWaitsForLocks) {
  const auto waits_for = [](bool in_order) {
    return claims_of_command(encode(command_of(Prepare{kId, {}, {write("a", "1")}, in_order, {}})));
  };
  EXPECT_EQ(waits_for(true).claims.size(), 1u);
  EXPECT_TRUE(waits_for(true).waits);
  EXPECT_FALSE(waits_for(false).waits);
  const CommandClaims of_put = claims_of_command(encode(command_of(put("a", "x"))));
  EXPECT_EQ(of_put.claims.size(), 1u);
  EXPECT_TRUE(of_put.waits);
}

TEST_F(TransactionsTest, SeveralMayCheckAKey) {
  const txn::TransactionId other{kShard, 1, 2, 4};
  ASSERT_EQ(prepare({check("a", nothing_there())}).code, Code::kOk);
  ASSERT_EQ(prepare({check("a", nothing_there())}, other).code, Code::kOk);
  r.run(Finish{kId, true});
  EXPECT_EQ(r.run(put("a", "x")).detail, Detail::kLocked);
  r.run(Finish{other, true});
  EXPECT_EQ(r.run(put("a", "x")).code, Code::kOk);
}

TEST_F(TransactionsTest, ABucketDoesNotCloseUnderATransaction) {
  ASSERT_EQ(prepare({write("a", "1")}).code, Code::kOk);
  EXPECT_EQ(r.run(row_as<CloseRowIfEmpty>()).detail, Detail::kLocked);
  r.run(Finish{kId, true});
  EXPECT_EQ(r.run(row_as<CloseRowIfEmpty>()).code, Code::kFailedPrecondition);
}

TEST_F(TransactionsTest, LocksAreAsStored) {
  ASSERT_EQ(prepare({write("a", "1"), check("b", nothing_there())}).code, Code::kOk);
  const txn::TransactionId other{kShard, 1, 2, 4};
  ASSERT_EQ(prepare({write("c", "1")}, other).code, Code::kOk);
  ASSERT_EQ(r.run(Decide{other, true, {}, {}}).code, Code::kOk);
  Shard again(kShard, 1);
  ASSERT_TRUE(again.load(r.kv).ok());
  EXPECT_EQ(again.locks().open().size(), 2u);
  EXPECT_TRUE(again.locks().refuse(Claim{lock_name(kIncarnation, "a"), false, false}));
  EXPECT_FALSE(again.locks().refuse(Claim{lock_name(kIncarnation, "b"), false, false}));
  EXPECT_TRUE(again.locks().refuse(Claim{lock_name(kIncarnation, "b"), true, false}));
  EXPECT_FALSE(again.locks().refuse(Claim{lock_name(kIncarnation, "c"), true, false}));
}

// While the key is locked another delete in the shard must not give its absence a higher version
// than the object will have.
TEST_F(TransactionsTest, VersionsOfAKeyNeverFall) {
  const Reply vote = prepare({write("a", "1")});
  r.run(put("c", "x"));
  r.run(del("c"));
  EXPECT_LT(r.get("a").version, vote.version);
  r.run(Finish{kId, true});
  EXPECT_EQ(r.get("a").version, vote.version);
}

LargePiece draft_of(Replica& r, uint32_t number = 0) {
  BeginBody begin;
  begin.bucket = "b";
  begin.incarnation = kIncarnation;
  begin.epoch = 1;
  return {number, {}, {r.run(begin).version, 25, 10, {1, 2, 3}}};
}

Operation large(std::string key, std::vector<LargePiece> pieces) {
  Operation out = write(std::move(key), {});
  out.large = std::move(pieces);
  return out;
}

TEST_F(TransactionsTest, ADraftIsTheTransactionsUntilItEnds) {
  const LargePiece one = draft_of(r), other = draft_of(r);
  EXPECT_EQ(chunks_in(encode(command_of(Batch{{write("a", "1"), large("b", {one})}, true, {}}))),
            std::vector{one.body});
  EXPECT_TRUE(chunks_in(encode(command_of(Batch{{write("a", "1")}, true, {}}))).empty());
  ASSERT_EQ(prepare({large("a", {one})}).code, Code::kOk);
  EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
  EXPECT_EQ(r.run(Batch{{write("c", "1"), large("b", {one})}, true, {}}).detail, Detail::kNoBody);
  EXPECT_EQ(body_of("c"), "none") << "all or nothing";
  r.run(Finish{kId, true});
  EXPECT_EQ(r.parts_in("a", 0, 25).front().body, one.body.number);
  const txn::TransactionId second{kShard, 1, 2, 4};
  ASSERT_EQ(prepare({large("a", {other})}, second).code, Code::kOk);
  r.run(Finish{second, false});
  EXPECT_EQ(r.applied.gone, std::vector{other.body.number});
  EXPECT_EQ(r.parts_in("a", 0, 25).front().body, one.body.number);
  EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
}

TEST_F(TransactionsTest, ADraftThatIsNamedTwiceIsRefused) {
  const LargePiece one = draft_of(r);
  const std::vector<Operation> in_one = {large("a", {one, one})};
  const std::vector<Operation> in_two = {large("a", {one}), large("b", {one})};
  for (const auto& operations : {in_one, in_two}) {
    EXPECT_EQ(r.run(Batch{operations, true, {}}).detail, Detail::kNoBody);
    EXPECT_EQ(prepare(operations).detail, Detail::kNoBody);
  }
  EXPECT_EQ(r.run(Batch{in_one, false, {}}).results.at(0).detail, Detail::kNoBody);
  EXPECT_FALSE(r.get("a").object);
  const Reply in_sequence = r.run(Batch{in_two, false, {}});
  EXPECT_EQ(in_sequence.results.at(0).code, Code::kOk) << "the draft is still there";
  EXPECT_EQ(in_sequence.results.at(1).detail, Detail::kNoBody);
  const LargePiece empty{1, {}, {}};
  EXPECT_EQ(prepare({large("c", {empty, empty})}).code, Code::kOk) << "these are no drafts";
  EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
}

TEST_F(TransactionsTest, APrepareThatDeletesAndDescribesAKeyIsRefused) {
  r.run(Batch{{write("a", "1")}, true, {}});
  const Reply vote = prepare({erase("a"), operation(Operation::Kind::kDescribe, "a")});
  EXPECT_EQ(vote.code, Code::kInvalidArgument);
  r.run(Decide{kId, true, {}, {}});
  EXPECT_EQ(body_of("a"), "1");
  EXPECT_TRUE(unlocked());
}

// The second write would replace the object that was there before the first.
TEST_F(TransactionsTest, AnAtomicBatchThatWritesAKeyTwiceIsRefused) {
  uint64_t epoch = 1;
  for (const Versioning versioning : {Versioning::kNever, Versioning::kEnabled}) {
    r.run(ReopenRow{{"b", kIncarnation, ++epoch, false, versioning}});
    const auto run = [&](std::vector<Operation> operations) {
      for (Operation& each : operations)
        each.epoch = epoch;
      return r.run(Batch{std::move(operations), true, {}});
    };
    ASSERT_EQ(run({check("a", {}), write("a", "1"), check("a", {})}).code, Code::kOk);
    const Reply reply = run({write("a", "22"), write("b", "2"), write("a", "333")});
    EXPECT_EQ(reply.code, Code::kInvalidArgument);
    EXPECT_EQ(reply.results.at(2).code, Code::kInvalidArgument);
    EXPECT_TRUE(r.applied.bodies.empty());
    EXPECT_EQ(r.get("a", kIncarnation, epoch).object->size, 1u);
    EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
  }
}

TEST_F(TransactionsTest, PartsStayParts) {
  const LargePiece one = draft_of(r, 3), other = draft_of(r, 7);
  ASSERT_EQ(prepare({large("a", {one, other, LargePiece{9, {}, {}}})}).code, Code::kOk);
  r.run(Finish{kId, true});
  const std::vector<ObjectPart> parts = r.parts_in("a", 0, 50);
  ASSERT_EQ(parts.size(), 3u) << "an empty one, too";
  EXPECT_EQ(parts[1].number, 7u);
  EXPECT_EQ(r.get("a").object->size, 50u);
  r.run(Batch{{erase("a"), check("b", {})}, true, {}});
  r.release_held();
  EXPECT_EQ(r.applied.gone.size(), 2u);
  EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
}

TEST_F(TransactionsTest, NewMetadataKeepsTheBody) {
  Operation describe = operation(Operation::Kind::kDescribe, "a");
  describe.attributes.user = {{"colour", "green"}};
  EXPECT_EQ(prepare({describe}).code, Code::kNotFound) << "there is nothing to describe";
  const uint64_t first = r.run(put("a", "12345")).version;
  ASSERT_EQ(prepare({describe}).code, Code::kOk);
  EXPECT_EQ(r.get("a").version, first);
  r.run(Finish{kId, true});
  const auto now = r.get("a");
  EXPECT_GT(now.version, first);
  EXPECT_EQ(now.object->size, 5u);
  EXPECT_EQ(now.object->attributes.user.size(), 1u);
}

TEST_F(TransactionsTest, AMovedObjectKeepsItsDate) {
  Operation moved = write("a", "1");
  moved.modified = WallTime(std::chrono::seconds(77));
  r.run(Batch{{moved}, true, {}});
  EXPECT_EQ(r.get("a").object->modified, *moved.modified);
}

TEST_F(TransactionsTest, AListingSaysWhatElseHasToBeSeen) {
  const auto list = [&](std::string prefix) {
    ListPartition request{"b", kIncarnation, 1, std::move(prefix), {}, {}, false, 10};
    return r.list(request);
  };
  EXPECT_TRUE(list("").needs.empty());
  const uint64_t prepared = prepare({write("a", "1")}).version;
  r.run(put("c", "x"));
  EXPECT_LT(list("").seen, prepared) << "it has not ended";
  EXPECT_GT(list("c").seen, prepared) << "that does not matter here";
  r.run(Finish{kId, true, {{kShard, prepared}, {8, 44}}});
  EXPECT_GE(list("").seen, prepared);
  EXPECT_EQ(list("").needs, (std::vector<PreparedAt>{{kShard, prepared}, {8, 44}}));
  const txn::TransactionId older{kShard, 1, 2, 4};
  prepare({write("a", "1")}, older);
  r.run(Finish{older, true, {{8, 43}, {9, 1}}});
  EXPECT_EQ(list("").needs, (std::vector<PreparedAt>{{kShard, prepared}, {8, 44}, {9, 1}}));
  const uint64_t both = r.run(Batch{{write("a", "1"), write("c", "1")}, true, {}}).version;
  EXPECT_EQ(list("").needs.front(), (PreparedAt{kShard, both})) << "two questions, one transaction";
}

TEST_F(TransactionsTest, OnlyDeletesTakeNoSpace) {
  const auto takes = [](std::vector<Operation> operations) {
    return takes_space(encode(command_of(Batch{std::move(operations), true, {}})));
  };
  EXPECT_TRUE(takes({erase("a"), write("b", "1")}));
  EXPECT_FALSE(takes({erase("a"), check("b", nothing_there())}));
}

}  // namespace
}  // namespace drumlin::shard::test
