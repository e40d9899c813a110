// Moves of bodies to tiers and back (shard/tiers/types.h), entry by entry.
#include <gtest/gtest.h>

#include "base/format/archive.h"
#include "shard/invariants/check_rows.h"
#include "shard/large/codec.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct TiersTest : ::testing::Test {
  using Numbers = std::vector<uint64_t>;
  using Objects = std::vector<std::string>;

  void SetUp() override {
    run(RaiseLevel{kNewestLevel, "a name"});
    run(row());
    body = write("k");
  }
  // The rows must agree after each entry. No deleted version has a reader.
  Reply run(const Payload& payload) {
    Reply reply = r.run(payload, {}, now);
    if (r.applied.held_for_readers) r.release_held(now);
    EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
    return reply;
  }
  template <typename Answer>
  Answer ask(const Query& query) const {
    return decode_value<Answer>(r.shard.query(r.kv, encode_query(query)).value(), "answer").value();
  }

  static LargeBody bytes_as(uint64_t number) { return {number, 25, 10, {1, 2, 3}}; }
  uint64_t draft() { return run(BeginBody{"b", kIncarnation, 1, 2, 3}).version; }
  uint64_t write(const std::string& key) {
    PutLarge large;
    static_cast<Put&>(large) = put(key, {});
    large.large = bytes_as(draft());
    EXPECT_EQ(run(large).code, Code::kOk);
    return large.large.number;
  }
  SetLabel labelled(const std::string& tier, WallTime until = {}, const std::string& key = "k") {
    const ObjectRecord object = r.get(key).object.value();
    return {"b", kIncarnation, 1, key, object.id, object.version, tier, until};
  }
  Code begin(const TierObject& object) { return run(BeginMove{body, object}).code; }
  Code finish(const TierObject& object) { return run(FinishMove{body, object}).code; }
  void move_to(const TierObject& object) {
    ASSERT_EQ(run(labelled(object.tier)).code, Code::kOk);
    ASSERT_EQ(begin(object), Code::kOk);
    ASSERT_EQ(finish(object), Code::kOk);
  }
  uint64_t fetch() {
    const uint64_t copy = run(BeginLocalCopy{2, 3}).version;
    EXPECT_EQ(run(KeepLocalCopy{body, bytes_as(copy)}).code, Code::kOk);
    return copy;
  }

  TierWork work(const std::string& tier = "COLD", Duration delay = -1ns) const {
    return ask<TierWork>(ReadTierWork{tier, now, delay, 10});
  }
  MoveStep due_step(const std::string& tier = "COLD") const {
    const TierWork found = work(tier);
    return found.due.empty() ? MoveStep::kNone : found.due.front().step;
  }
  TierUsage usage() const { return work().usage.each.at(0); }
  Objects retired() const {
    Objects out;
    for (const RetiredObject& each : work().retired)
      out.push_back(each.object.name + (each.unfinished ? " unfinished" : ""));
    return out;
  }
  bool is_local() const { return ask<IsLocalReply>(IsLocal{r.get("k").object->body}).local; }
  size_t relocations() const {
    return ask<Relocations>(ReadRelocations{0, UINT64_MAX, 10}).each.size();
  }

  const TierObject first{"COLD", 9, "first"};
  const TierObject second{"COLD", 9, "second"};
  Replica r;
  WallTime now = at(0) + 1h;
  uint64_t body = 0;  // of the object "k"
};

TEST_F(TiersTest, ALabelQueuesTheBodyAndMakesNoNewVersion) {
  ObjectRecord expected = r.get("k").object.value();
  ASSERT_EQ(run(labelled("COLD")).code, Code::kOk);
  EXPECT_TRUE(r.applied.changes.empty());
  expected.label.tier = "COLD";
  EXPECT_EQ(r.get("k").object, expected);
  const Relocation due = work().due.at(0);
  EXPECT_EQ(due.step, MoveStep::kUpload);
  EXPECT_EQ(due.body, bytes_as(body));
  EXPECT_EQ(due.owner, "b/k");
  EXPECT_EQ(usage(), (TierUsage{.name = "COLD", .waiting = 1, .waiting_bytes = 25}));
  EXPECT_EQ(due_step("COL"), MoveStep::kNone);
}

TEST_F(TiersTest, ALabelNeedsTheSameVersionAndALargeBody) {
  EXPECT_EQ(run(labelled("", now + 1h)).code, Code::kFailedPrecondition) << "nothing to restore";
  const SetLabel stale = labelled("COLD");
  write("k");
  EXPECT_EQ(run(stale).detail, Detail::kPartChanged);
  run(put("k", "inline"));
  EXPECT_EQ(run(labelled("COLD")).code, Code::kFailedPrecondition);
  run(del("k"));
  EXPECT_EQ(run(stale).code, Code::kNotFound);
  EXPECT_EQ(relocations(), 0U);
}

TEST_F(TiersTest, TheLocalBodyStaysUntilTheMoveIsFinished) {
  run(labelled("COLD"));
  ASSERT_EQ(begin(first), Code::kOk);
  EXPECT_EQ(r.applied.gone, Numbers{});
  EXPECT_TRUE(is_local());
  ASSERT_EQ(finish(first), Code::kOk);
  EXPECT_EQ(r.applied.gone, Numbers{body});
  EXPECT_FALSE(is_local());
  EXPECT_EQ(due_step(), MoveStep::kNone);
  EXPECT_EQ(usage(), (TierUsage{.name = "COLD", .bodies = 1, .bytes = 25}));
  EXPECT_EQ(r.parts_in("k", 0, 25), (std::vector<ObjectPart>{{0, body, 25, 10, {}}}));
}

TEST_F(TiersTest, ARepeatedFinishDoesNotRetireTheStoredObject) {
  move_to(first);
  EXPECT_EQ(finish(first), Code::kOk);
  EXPECT_EQ(r.applied.gone, Numbers{});
  EXPECT_EQ(retired(), Objects{});
}

TEST_F(TiersTest, AnUploadThatIsNotNeededIsRefused) {
  EXPECT_EQ(begin(first), Code::kAborted) << "no label";
  run(labelled("COLD"));
  EXPECT_EQ(begin({"ICE", 8, "other"}), Code::kAborted);
  move_to(first);
  EXPECT_EQ(begin(second), Code::kAborted) << "it is there";
}

TEST_F(TiersTest, AnOvertakenAttemptIsRetiredAndCannotFinish) {
  run(labelled("COLD"));
  begin(first);
  ASSERT_EQ(begin(second), Code::kOk);
  EXPECT_EQ(retired(), Objects{"first unfinished"});
  EXPECT_EQ(finish(first), Code::kAborted);
  EXPECT_TRUE(is_local());
  EXPECT_EQ(finish(second), Code::kOk);
  EXPECT_EQ(retired(), Objects{"first"});
}

TEST_F(TiersTest, AnOverwriteDuringAMoveRetiresTheAttemptAgainWhenItEnds) {
  run(labelled("COLD"));
  begin(first);
  write("k");
  EXPECT_EQ(r.applied.gone, Numbers{body});
  EXPECT_EQ(r.get("k").object->label, TierLabel());
  EXPECT_EQ(relocations(), 0U);
  EXPECT_EQ(retired(), Objects{"first unfinished"});

  // The tier may delete it before the upload has made it.
  run(ForgetRetired{work().retired});
  EXPECT_EQ(retired(), Objects{});
  EXPECT_EQ(finish(first), Code::kAborted);
  EXPECT_EQ(retired(), Objects{"first"});
  EXPECT_TRUE(is_local());
}

TEST_F(TiersTest, ADeleteRetiresTheObjectWhichIsOfferedAfterTheDelay) {
  move_to(first);
  run(del("k"));
  EXPECT_EQ(r.applied.gone, Numbers{});
  EXPECT_EQ(relocations(), 0U);
  EXPECT_EQ(usage(), (TierUsage{.name = "COLD", .retired = 1}));
  now += 2s;
  EXPECT_EQ(work("COLD", 3s).retired.size(), 0U);
  const ForgetRetired forget{work("COLD", 1s).retired};
  EXPECT_EQ(forget.objects.at(0).object, first);
  for (int repeat = 0; repeat < 2; ++repeat) {
    EXPECT_EQ(run(forget).code, Code::kOk);
    EXPECT_EQ(work().usage.each.size(), 0U);
  }
}

TEST_F(TiersTest, AVersionReturnsToItsTierWhenTheOneThatAppendedToItIsDeleted) {
  ReopenRow versioned{row()};
  versioned.epoch = 2;
  versioned.versioning = Versioning::kEnabled;
  move_to(first);
  Append append;
  static_cast<Put&>(append) = put("k", {});
  append.epoch = 2;
  append.large = bytes_as(draft());
  append.offset = bytes_as(body).size;
  append.onto = r.get("k").object->body;
  ASSERT_EQ(run(versioned).code, Code::kOk);
  const Reply appended = run(append);
  ASSERT_EQ(appended.code, Code::kOk);
  EXPECT_EQ(due_step(), MoveStep::kFetch);
  DeleteIf erase;
  static_cast<Delete&>(erase) = del("k");
  erase.epoch = 2;
  erase.id = appended.named->id;
  ASSERT_EQ(run(erase).code, Code::kOk);
  EXPECT_EQ(due_step(), MoveStep::kNone);
  EXPECT_EQ(relocations(), 1U);
}

TEST_F(TiersTest, ARestoredCopyStaysUntilItsDate) {
  move_to(first);
  ASSERT_EQ(run(labelled("", now + 2s)).code, Code::kOk);
  EXPECT_EQ(due_step(), MoveStep::kFetch);
  const uint64_t copy = fetch();
  EXPECT_TRUE(is_local());
  EXPECT_EQ(due_step(), MoveStep::kNone);
  finish(first);
  EXPECT_TRUE(is_local()) << "a mover whose clock is ahead";

  now += 2s;
  EXPECT_EQ(due_step(), MoveStep::kReleaseLocal);
  ASSERT_EQ(finish(first), Code::kOk);
  EXPECT_EQ(r.applied.gone, Numbers{copy});
  EXPECT_FALSE(is_local());
  EXPECT_EQ(usage(), (TierUsage{.name = "COLD", .bodies = 1, .bytes = 25}));
}

TEST_F(TiersTest, ALocalCopyMustBeADraftWithTheSameBytesAndTheOnlyOne) {
  move_to(first);
  run(labelled("", now + 1h));
  const uint64_t other = run(BeginLocalCopy{2, 3}).version;
  LargeBody damaged = bytes_as(other);
  ++damaged.crcs.back();
  EXPECT_EQ(run(KeepLocalCopy{body, damaged}).code, Code::kAborted);
  EXPECT_EQ(run(KeepLocalCopy{body, bytes_as(write("taken"))}).code, Code::kAborted);
  EXPECT_FALSE(is_local());
  fetch();
  EXPECT_EQ(run(KeepLocalCopy{body, bytes_as(other)}).code, Code::kAborted);
}

TEST_F(TiersTest, ADeleteReleasesARestoredCopyToo) {
  move_to(first);
  run(labelled("", now + 1h));
  const uint64_t copy = fetch();
  run(del("k"));
  EXPECT_EQ(r.applied.gone, Numbers{copy});
  EXPECT_EQ(retired(), Objects{"first"});
}

TEST_F(TiersTest, TheFormerTierKeepsTheBodyUntilTheNextHasIt) {
  move_to(first);
  const TierObject next{"ICE", 8, "next"};
  run(labelled("ICE"));
  EXPECT_EQ(due_step("ICE"), MoveStep::kUpload);
  ASSERT_EQ(begin(next), Code::kOk);
  EXPECT_EQ(retired(), Objects{});
  ASSERT_EQ(finish(next), Code::kOk);
  EXPECT_EQ(retired(), Objects{"first"});
}

TEST_F(TiersTest, AFailingBodyWaitsAndCountsOnceUntilItIsMoved) {
  run(labelled("COLD"));
  for (int repeat = 0; repeat < 2; ++repeat)
    run(NoteTierError{"COLD", "damaged", body, 2s, true});
  EXPECT_EQ(usage().failing, 1U);
  EXPECT_EQ(usage().error, "damaged");
  EXPECT_EQ(due_step(), MoveStep::kNone);
  now += 2s;
  EXPECT_EQ(work().due.at(0).failures, 2U);
  begin(first);
  finish(first);
  EXPECT_EQ(usage().failing, 0U);
}

TEST_F(TiersTest, ABodyThatIsNotDamagedWaitsWithoutCountingAsFailing) {
  run(labelled("COLD"));
  run(NoteTierError{"COLD", "slow", body, 2s, false});
  EXPECT_EQ(due_step(), MoveStep::kNone);
  EXPECT_EQ(usage().failing, 0U);
}

TEST_F(TiersTest, ADamagedObjectIsReplacedOnlyFromALocalCopy) {
  move_to(first);
  const NoteTierError damage{"COLD", "damaged", body, 1s, true};
  run(labelled("", now + 2s));
  run(damage);
  EXPECT_EQ(begin(second), Code::kAborted);
  fetch();
  EXPECT_EQ(begin(second), Code::kAborted) << "the fetch has shown that it is sound";
  now += 2s;
  run(damage);
  ASSERT_EQ(begin(second), Code::kOk);
  ASSERT_EQ(finish(second), Code::kOk);
  EXPECT_EQ(retired(), Objects{"first"});
  EXPECT_EQ(usage().failing, 0U);
}

TEST_F(TiersTest, AnErrorOfTheTierDelaysNoBody) {
  run(labelled("COLD"));
  run(NoteTierError{"COLD", "down", 0, 1h});
  EXPECT_EQ(usage(),
            (TierUsage{.name = "COLD", .waiting = 1, .waiting_bytes = 25, .error = "down"}));
  EXPECT_EQ(due_step(), MoveStep::kUpload);
}

TEST_F(TiersTest, TheCheckOfRowsFindsAWrongUsage) {
  move_to(first);
  kv::Batch batch;
  batch.remove(r.shard.keys().remote(Keys::RemoteRow::kTierUsage));
  ASSERT_TRUE(r.kv.write(batch, kv::Access::kBlocking).ok());
  EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "the queues or the usage of tiers are wrong");
}

}  // namespace
}  // namespace drumlin::shard::test
