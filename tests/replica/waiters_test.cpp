// What a proposer is told when its entry is not applied on this node.
#include "replica/waiters.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

TEST(Waiters, AnEntryThatASnapshotReplacesHasAnUnknownOutcome) {
  drumlin::test::World world;
  Waiters waiters(world);
  std::map<uint64_t, Code> answers;
  for (const uint64_t index : {5U, 6U}) {
    world.spawn("proposer", [&, index] {
      shard::LogTimes times;
      raft::Proposed proposed;
      proposed.index = LogIndex(index);
      proposed.term = Term(1);
      const Code code = waiters.await_applied(proposed, kNever, times).code();
      answers.emplace(index, code);
    });
  }
  world.run([] {});
  world.run([&] { waiters.snapshot_installed(LogIndex(5)); });
  EXPECT_EQ(answers, (std::map<uint64_t, Code>{{5, Code::kOutcomeUnknown}}));
  world.run([&] { waiters.stop(); });
}

}  // namespace
}  // namespace drumlin::replica
