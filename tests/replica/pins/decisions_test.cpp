// When a leader may remove a held body or a draft.
#include "replica/pins/decisions.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace drumlin::replica {
namespace {

TEST(PinDecisions, Table) {
  using Kind = PinAnswer::Kind;
  constexpr Duration kTimeout = 60s;
  const PinnedBody body = PinnedBody::of_draft(3, 77);
  const PinAnswer none{Kind::kPins};
  const PinAnswer pins{Kind::kPins, {{PinnedBody::of_draft(3, 5), body}, {}}};
  const PinAnswer others{Kind::kPins,
                         {{PinnedBody::of_draft(3, 5), PinnedBody::of_draft(4, 77)}, {2, 4}}};
  const PinAnswer unsure{Kind::kPins, {{}, {2, 3}}};
  const PinAnswer silent{Kind::kSilent, {}, kTimeout - 1ms};
  const PinAnswer long_silent{Kind::kSilent, {}, kTimeout};
  const PinAnswer earlier{Kind::kEarlierRelease};
  struct Row {
    std::string name;
    PinAnswer writer, other;
    bool releases, drops, drops_after_restart;
  };
  const std::vector<Row> rows = {
      {"nobody uses it", none, none, true, true, true},
      {"other bodies and shards are in use", others, others, true, true, true},
      {"the writer has pinned it", pins, none, false, false, false},
      {"another node has pinned it", none, pins, false, false, false},
      {"a query is still running", none, unsure, false, false, false},
      {"the writer is silent", silent, none, false, false, true},
      {"another node is silent", none, silent, false, true, true},
      {"all are silent for long", long_silent, long_silent, true, true, true},
      {"one is silent for long, and one has pinned it", long_silent, pins, false, false, false},
      {"the writer cannot tell", earlier, none, true, false, true},
  };
  for (const Row& row : rows) {
    const PinAnswers answers = {{NodeId(1), row.writer}, {NodeId(2), row.other}};
    EXPECT_EQ(may_release_held(answers, body, kTimeout), row.releases) << row.name;
    EXPECT_EQ(may_drop_draft(answers, body, {NodeId(1), false}, kTimeout), row.drops) << row.name;
    EXPECT_EQ(may_drop_draft(answers, body, {NodeId(1), true}, kTimeout), row.drops_after_restart)
        << row.name;
  }
}

}  // namespace
}  // namespace drumlin::replica
