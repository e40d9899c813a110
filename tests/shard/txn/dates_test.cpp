// The date of a transaction's writes, whenever a shard finishes it.
#include <gtest/gtest.h>

#include "shard/txn/types.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

constexpr WallTime kPreparedAt(100s);
constexpr WallTime kFinishedAt(500s);

struct TransactionDatesTest : ::testing::Test {
  void open(uint32_t level) {
    r.run(RaiseLevel{level, "a name"});
    r.open_row();
  }
  Reply prepare() {
    Operation op;
    op.kind = Operation::Kind::kPut;
    op.bucket = "b";
    op.incarnation = kIncarnation;
    op.epoch = 1;
    op.key = "k";
    op.attributes.ttl_ms = 1000;
    return r.run(Prepare{id, {8}, {op}, false, {}, /*staged=*/true}, {}, kPreparedAt);
  }
  ObjectRecord finish(WallTime date) {
    r.run(Finish{id, true, {}, date}, {}, kFinishedAt);
    return r.get("k").object.value();
  }
  Reply ask() { return r.run(Decide{id, false, {}, {}}); }

  const txn::TransactionId id{8, 1, 2, 3};
  Replica r;
};

TEST_F(TransactionDatesTest, DateAndExpiryCountFromTheLastPrepareOfAnyShard) {
  open(kCommitTimes);
  EXPECT_EQ(prepare().date, kPreparedAt);
  EXPECT_EQ(ask().date, kPreparedAt) << "a resolver learns what the coordinator has heard";
  const ObjectRecord object = finish(kPreparedAt + 2s);
  EXPECT_EQ(object.modified, kPreparedAt + 2s);
  EXPECT_EQ(object.expires, kPreparedAt + 3s);
  EXPECT_EQ(ask().date, kPreparedAt + 2s) << "and what the other shards must use";
  EXPECT_EQ(r.shard.locks().open().at(0).date, kPreparedAt + 2s);
}

TEST_F(TransactionDatesTest, TheFastClockOfAnotherShardDatesNothingInTheFuture) {
  open(kCommitTimes);
  prepare();
  EXPECT_EQ(finish(kFinishedAt + 2h).modified, kFinishedAt);
}

TEST_F(TransactionDatesTest, WithoutADateTheOwnPrepareCounts) {
  open(kCommitTimes);
  prepare();
  EXPECT_EQ(finish({}).modified, kPreparedAt);
}

TEST_F(TransactionDatesTest, AShardAtAnEarlierLevelAgreesWithEarlierReleases) {
  open(kCommitTimes - 1);
  const WallTime told = prepare().date;
  EXPECT_EQ(told, WallTime());
  EXPECT_EQ(later_date(told, kPreparedAt), WallTime()) << "it would refuse a Finish with a date";
  EXPECT_EQ(level_of(encode(command_of(Finish{id, true, {}, kPreparedAt}))), kCommitTimes);
  EXPECT_EQ(finish({}).modified, kFinishedAt);
}

}  // namespace
}  // namespace drumlin::shard::test
