// What a node tells a leader about the bodies that its requests use.
#include "router/objects/body_pins.h"

#include <gtest/gtest.h>

#include "router/backup/backup_reads.h"
#include "router/backup/restore_drafts.h"
#include "tests/support/world.h"

namespace drumlin::router::test {
namespace {

using replica::PinnedBody;

struct BodyPinsTest : testing::Test {
  using Numbers = std::vector<uint64_t>;
  void TearDown() override { world.scheduler().kill(world.domain()); }
  Numbers pinned_in(uint32_t shard) {
    Numbers out;
    for (const PinnedBody& each : pins.answer({{shard}}).bodies)
      out.push_back(each.body.index);
    return out;
  }
  void pass(Duration time) { world.sleep_for(time).ignore(); }

  drumlin::test::World world;
  BodyPins pins{world, NodeId(1), nullptr};
};

TEST_F(BodyPinsTest, APinLastsUntilItsLastCopyGoes) {
  world.run([&] {
    store::Pin pin = pins.pin_draft(pins.begin_lookup(1), 7);
    store::Pin copy = pin;
    for (uint64_t ended = 100; ended < 1000; ++ended)
      (void)pins.pin_draft(pins.begin_lookup(1), ended);
    pin.reset();
    EXPECT_EQ(pinned_in(1), Numbers{7});
    EXPECT_EQ(pinned_in(2), Numbers());
    copy.reset();
    EXPECT_EQ(pinned_in(1), Numbers());
  });
}

TEST_F(BodyPinsTest, EveryQuestionWaitsForEarlierLookupsButNotForLaterOnes) {
  world.run([&] {
    BodyPins::Lookup earlier = pins.begin_lookup(1);
    std::vector<Numbers> answers;
    for (int asker = 0; asker < 2; ++asker)
      world.spawn("asker", [&] { answers.push_back(pinned_in(1)); });
    pass(100ms);
    const BodyPins::Lookup later = pins.begin_lookup(1);
    const store::Pin pin = pins.pin_draft(std::exchange(earlier, {}), 7);
    pass(100ms);
    EXPECT_EQ(answers, (std::vector<Numbers>{{7}, {7}}));
  });
}

TEST_F(BodyPinsTest, ALookupThatHangsMakesOnlyItsShardUnsure) {
  world.run([&] {
    const BodyPins::Lookup hangs = pins.begin_lookup(2);
    EXPECT_EQ(pins.answer({{1, 2, 3}}).unsure_shards, std::vector<uint32_t>{2});
    EXPECT_EQ(pins.answer({{2}}).unsure_shards, std::vector<uint32_t>{2});
    EXPECT_TRUE(pins.answer({{1}}).unsure_shards.empty());
  });
}

TEST_F(BodyPinsTest, ABackupKeepsAVersionWhileItReadsAnyOfItsParts) {
  world.run([&] {
    BackupReads reads(world.clock(), 10s);
    for (const uint64_t version : {uint64_t{7}, uint64_t{8}}) {
      reads.keep(1, pins.try_to_pin(pins.begin_lookup(1), {1, version, shard::BodyKind::kParts}),
                 {{1, version * 10, 5, 5, {}}, {2, (version * 10) + 1, 5, 5, {}}});
    }
    for (int i = 0; i < 30; ++i) {
      reads.note_read(1, 70);
      pass(1s);
      reads.end_abandoned();
    }
    EXPECT_EQ(pinned_in(1), Numbers{7});
    pass(10s);
    reads.end_abandoned();
    EXPECT_EQ(pinned_in(1), Numbers());
  });
}

TEST_F(BodyPinsTest, ARestoreKeepsItsEarlierDraftsWhileItWritesLaterOnes) {
  world.run([&] {
    RestoreDrafts drafts(world.clock(), pins, 10s);
    const auto write_for = [&](int seconds) {
      for (int i = 0; i < seconds; ++i) {
        drafts.keep(pins.begin_lookup(1), 8);
        pass(1s);
        drafts.end_abandoned();
      }
    };
    drafts.keep(pins.begin_lookup(1), 7);
    write_for(230);
    EXPECT_EQ(pinned_in(1), (Numbers{7, 8}));
    write_for(20);
    EXPECT_EQ(pinned_in(1), Numbers{8}) << "the first is of an attempt that has failed";
    pass(10s);
    drafts.end_abandoned();
    EXPECT_EQ(pinned_in(1), Numbers());
  });
}

}  // namespace
}  // namespace drumlin::router::test
