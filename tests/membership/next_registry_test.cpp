// What the controller decides in one round.
#include "membership/next_registry.h"

#include <gtest/gtest.h>

namespace drumlin::membership {
namespace {

using placement::Registry;
using State = placement::NodeRecord::State;

constexpr ControllerOptions kTenMinutes{10min, 1 << 20};

// One node for each letter, which is its zone.
Registry cluster_in(std::string_view zones) {
  std::map<NodeId, placement::NodeRecord> founders;
  std::vector<NodeId> ids;
  for (const char zone : zones) {
    ids.emplace_back(ids.size() + 1);
    founders[ids.back()].zone = zone;
  }
  Registry out = Registry::of_founders(std::move(founders), placement::plan(ids, 4, 3));
  out.version = 7;
  return out;
}

// All nodes but the silent ones answer, and the first voter that does leads each shard.
Observations observe(const Registry& registry, const std::map<NodeId, Duration>& silences = {}) {
  Observations out{{}, silences, {}};
  for (const auto& [id, node] : registry.nodes) {
    if (!silences.contains(id))
      out.survey.nodes[id] = {id.value(), registry.version, 1 << 30, 1 << 30, false, 0, {}, {}};
  }
  for (uint32_t number = 0; number < registry.shards.size(); ++number) {
    const placement::Nodes& voters = registry.shards[number].voters;
    const auto leader =
        std::ranges::find_if(voters, [&](NodeId node) { return !silences.contains(node); });
    if (leader != voters.end())
      out.survey.nodes.at(*leader).led.push_back({number, Term(1), {voters, {}}, true, 0});
  }
  return out;
}

TEST(NextRegistry, DeclaresNodesDeadOnlyIfFewAreSilentForLong) {
  struct Case {
    const char* why;
    const char* zones;
    std::map<NodeId, Duration> silences;
    size_t dead;
    ControllerOptions options = kTenMinutes;
  };
  const NodeId one(1);
  const NodeId two(2);
  const std::vector<Case> cases = {
      {"not for long enough", "abcd", {{one, 10min}}, 0},
      {"for long enough", "abcd", {{one, 11min}}, 1},
      {"the operator has turned it off", "abcd", {{one, 24h}}, 0, {Duration(0), 1 << 20}},
      {"a third", "abcdef", {{one, 11min}, {two, 11min}}, 2},
      {"more than a third", "abcde", {{one, 11min}, {two, 11min}}, 0},
      {"the second is halfway there", "abcde", {{one, 11min}, {two, 6min}}, 0},
      {"the second has only just gone", "abcde", {{one, 11min}, {two, 1min}}, 1},
      {"a whole zone", "aabbcc", {{one, 11min}, {two, 11min}}, 0},
      {"halves of two zones", "ababcc", {{one, 11min}, {two, 11min}}, 2},
  };
  for (const Case& each : cases) {
    const Registry before = cluster_in(each.zones);
    const Registry next = next_registry(before, observe(before, each.silences), each.options);
    EXPECT_EQ(next.nodes.size() - next.active().size(), each.dead) << each.why;
    EXPECT_EQ(next.version, before.version);
  }
}

TEST(NextRegistry, CountsSilentHostsAndNotTheirNodes) {
  Registry before = cluster_in("abcdef");
  std::map<NodeId, Duration> silences;
  for (const uint64_t id : {1U, 2U, 3U}) {
    before.nodes.at(NodeId(id)).host = "large";
    silences[NodeId(id)] = 11min;
  }
  EXPECT_EQ(next_registry(before, observe(before, silences), kTenMinutes).active().size(), 3U);
  silences = {{NodeId(4), 11min}, {NodeId(5), 11min}};
  EXPECT_EQ(next_registry(before, observe(before, silences), kTenMinutes).active().size(), 6U);
}

TEST(NextRegistry, ANodeThatAnswersBecomesActiveUnlessItIsDrained) {
  for (const auto& [state, expected] :
       {std::pair(State::kJoining, State::kActive), std::pair(State::kDead, State::kActive),
        std::pair(State::kDraining, State::kDraining)}) {
    Registry before = cluster_in("abcd");
    before.nodes.at(NodeId(4)).state = state;
    EXPECT_EQ(next_registry(before, observe(before), kTenMinutes).nodes.at(NodeId(4)).state,
              expected);
  }
}

TEST(NextRegistry, AClusterAtRestIsNotWritten) {
  const Registry before = cluster_in("abc");
  Observations seen = observe(before);
  seen.sizes[0].bytes = 12345;
  EXPECT_EQ(next_registry(before, seen, kTenMinutes), before);
}

TEST(NextRegistry, ADeadNodeIsEmptied) {
  const Registry before = cluster_in("abcd");
  const Registry next = next_registry(before, observe(before, {{NodeId(1), 1h}}), kTenMinutes);
  EXPECT_GE(next.backlog.moves, before.shards_held_by(NodeId(1)));
  EXPECT_TRUE(std::ranges::any_of(next.shards, &placement::ShardRecord::moving));
}

TEST(NextRegistry, OnlyALeaderWithThePresentRegistryEndsAMove) {
  Registry before = cluster_in("abc");
  before.shards[0].moving = true;
  Observations seen = observe(before);
  EXPECT_FALSE(next_registry(before, seen, kTenMinutes).shards[0].moving);
  --seen.survey.nodes.at(NodeId(1)).version;
  EXPECT_TRUE(next_registry(before, seen, kTenMinutes).shards[0].moving);
}

}  // namespace
}  // namespace drumlin::membership
