// The checks for simulations (compare_with_rows(), lock_holders.h, row_owners.h) accept what
// commands make, and find each kind of row that is changed behind the shard's back.
#include <gtest/gtest.h>

#include "shard/invariants/row_owners.h"
#include "shard/upkeep.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

using testing::IsSubstring;

struct ChecksTest : testing::Test {
  void SetUp() override {
    run(RaiseLevel{kNewestLevel, "a name"});
    run(row());
  }
  // Also stores the bodies.
  Reply run(Payload payload, Session session = {}) {
    Reply reply = r.run(std::move(payload), session, at(0) + 1h);
    for (const BodyEffect& body : r.applied.bodies) {
      if (body.put) r.kv.state()[first_row_of(body.id, 1)] = body.bytes;
      if (!body.put) r.kv.state().erase(first_row_of(body.id, 1));
    }
    return reply;
  }
  void prepare(uint64_t number, Operation::Kind kind) {
    const Operation op{kind, "b", kIncarnation, 1, "k", {}, {}, "x"};
    ASSERT_EQ(run(Prepare{{kShard, 1, 1, number}, {}, {op}, false, {}}).code, Code::kOk);
  }
  void declare(uint64_t epoch, std::vector<std::string> consumers, std::vector<IndexSpec> indexes) {
    const InstallRow settings{
        "b", kIncarnation, epoch, false, {}, {}, {}, std::move(consumers), std::move(indexes)};
    ASSERT_EQ(run(ReopenRow{settings}).code, Code::kOk);
  }
  void clean_up() {
    const auto commands = upkeep_of(r.kv, keys, r.shard.site(), {}, at(0) + 1h);
    for (const Payload& each : commands.value())
      run(each);
  }
  // What `check` finds if the first row with this prefix is missing.
  std::string without(const std::string& prefix, std::string (ChecksTest::*check)() const) {
    auto row = r.kv.state().extract(r.kv.state().lower_bound(prefix));
    EXPECT_TRUE(row.key().starts_with(prefix));
    std::string found = (this->*check)();
    r.kv.state().insert(std::move(row));
    return found;
  }
  std::string memory() const { return r.shard.compare_with_rows(r.kv).value(); }
  std::string owners() const { return check_row_owners(r.kv, keys).value(); }
  std::string holders(const Locks& locks) const {
    return check_lock_holders(r.kv, keys, locks).value();
  }

  Replica r;
  const Keys keys{kShard, 1};
};

TEST(ChecksOfOlderLevels, MemoryIsComparedWithTheRowsOfOutcomes) {
  Replica r;
  r.run(row());
  r.run(PutIf{put("a", "1"), {}, {1, 2}});
  ASSERT_EQ(r.kv.state().erase(Keys(kShard, 1).outcome(2)), 1U);
  EXPECT_PRED_FORMAT2(IsSubstring, "outcomes", r.shard.compare_with_rows(r.kv).value());
}

TEST_F(ChecksTest, MemoryIsComparedWithEachKindOfRow) {
  run(PutIf{put("a", "1"), {}, {1, 2}}, {1, 1, 1, 0});
  prepare(1, Operation::Kind::kPut);
  const auto lacking = [&](const std::string& rows) { return without(rows, &ChecksTest::memory); };
  EXPECT_PRED_FORMAT2(IsSubstring, "counters", lacking(keys.meta()));
  EXPECT_PRED_FORMAT2(IsSubstring, "sessions", lacking(keys.replies()));
  EXPECT_PRED_FORMAT2(IsSubstring, "locks", lacking(keys.all_prepared()));
  EXPECT_PRED_FORMAT2(IsSubstring, "bucket b", lacking(keys.row("b")));
  r.kv.state()[keys.event(kIncarnation, r.shard.applied().value(), 0)] = "";
  EXPECT_PRED_FORMAT2(IsSubstring, "last event", memory());
  r.kv.state()[keys.expiry(at(5), kIncarnation, "a")] = "b";
  EXPECT_PRED_FORMAT2(IsSubstring, "next expiry", memory());
}

TEST_F(ChecksTest, ASharedLockNeedsAllItsHolders) {
  prepare(1, Operation::Kind::kCheck);
  const Locks of_one = r.shard.locks();
  prepare(2, Operation::Kind::kCheck);
  EXPECT_PRED_FORMAT2(IsSubstring, "other holders", holders(of_one));
  run(Finish{{kShard, 1, 1, 1}, true});
  EXPECT_PRED_FORMAT2(IsSubstring, "not locked against writers", holders(Locks()));
  run(Finish{{kShard, 1, 1, 2}, true});
  EXPECT_PRED_FORMAT2(IsSubstring, "no holder", holders(of_one));
  prepare(1, Operation::Kind::kPut);
  EXPECT_PRED_FORMAT2(IsSubstring, "not locked against readers", holders(of_one));
}

TEST_F(ChecksTest, AnInlineBodyAndItsOwnerNeedEachOther) {
  run(put("a", "1"));
  prepare(1, Operation::Kind::kPut);
  EXPECT_EQ(owners(), "");
  for (const std::string& rows : {keys.all_objects(), keys.all_prepared()})
    EXPECT_PRED_FORMAT2(IsSubstring, "no owner for row 30", without(rows, &ChecksTest::owners));
  EXPECT_PRED_FORMAT2(IsSubstring, "no row for", without(keys.all() + '\x30', &ChecksTest::owners));
  EXPECT_PRED_FORMAT2(IsSubstring, "row 20", without(keys.row("b"), &ChecksTest::owners));
  EXPECT_PRED_FORMAT2(IsSubstring, "row 11",
                      check_row_owners(r.kv, keys, std::set<uint64_t>()).value());
}

TEST_F(ChecksTest, RowsThatTheLeaderRemovesHaveNoOwnerUntilThen) {
  declare(2, {"backup:x"}, {{"i", IndexSpec::Source::kMetadata, "f"}});
  Put indexed = put("a", "1", kIncarnation, 2);
  indexed.attributes.user = {{"f", "v"}};
  run(indexed);
  run(indexed);
  EXPECT_EQ(owners(), "");
  EXPECT_PRED_FORMAT2(IsSubstring, "other events", without(keys.all_events(), &ChecksTest::owners));
  declare(3, {"backup:x"}, {});
  EXPECT_PRED_FORMAT2(IsSubstring, "no owner for row 2c", owners());
  clean_up();
  declare(4, {}, {});
  EXPECT_PRED_FORMAT2(IsSubstring, "no owner for row 2d", owners());
  clean_up();
  EXPECT_EQ(owners(), "");
  r.kv.state()[keys.event(kIncarnation + 1, 1, 0)] = "";
  EXPECT_PRED_FORMAT2(IsSubstring, "no owner for row 28", owners());
}

}  // namespace
}  // namespace drumlin::shard::test
