// All histories of three clusters, with a few commands of operators at any time, lost requests and
// answers, timeouts, and one start from an older copy of a data directory.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <iostream>
#include <unordered_map>

#include "base/hash/digest.h"
#include "placement/cluster_id.h"
#include "tests/site/three_clusters.h"

namespace drumlin::site::test {
namespace {

using Answer = ThreeClusters::Answer;
constexpr size_t kCount = ThreeClusters::kCount;

// Lets all steps end, and all sites greet each other, until nothing changes any more.
bool settle(ThreeClusters& world) {
  constexpr int kMaxRounds = 12;
  std::string before = world.fingerprint();
  for (int round = 0; round < kMaxRounds; ++round) {
    for (size_t each = 0; each < kCount; ++each) {
      world.drive(each, Answer::kArrives);
      if (round > 1) world.time_out(each);
      for (const std::string& pair : world.pairs_of(each))
        world.greet(each, pair, Answer::kArrives);
    }
    if (std::exchange(before, world.fingerprint()) == before && round > 1) return true;
  }
  return false;
}

// Whether the promotion of a detached standby, as in a drill, changes another cluster.
bool drill_disturbs(const ThreeClusters& before, size_t standby, bool primary_is_late) {
  ThreeClusters world = before;
  world.command(standby, begin_promotion);
  world.drive(standby, Answer::kArrives);
  std::vector<std::string> pairs = world.pairs_of(standby);
  if (primary_is_late) std::ranges::reverse(pairs);
  for (const std::string& pair : pairs)
    world.greet(standby, pair, Answer::kArrives);
  settle(world);
  const auto differs = [&](size_t other) {
    const shard::SiteRecord& was = before.record(other);
    return world.record(other).role != was.role || world.record(other).owner != was.owner;
  };
  return differs((standby + 1) % kCount) || differs((standby + 2) % kCount);
}

// Returns what is wrong with a state; empty: nothing.
std::string judge(ThreeClusters world) {
  const auto any_two_writers = [&](const std::function<bool(size_t, size_t)>& conflict) {
    for (size_t one = 0; one < kCount; ++one) {
      for (size_t other = 0; other < one; ++other) {
        if (world.takes_writes(one) && world.takes_writes(other) &&
            world.record(one).owner == world.record(other).owner && conflict(one, other)) {
          return true;
        }
      }
    }
    return false;
  };
  const auto always = [](size_t /*one*/, size_t /*other*/) { return true; };
  if (!world.went_back() && !world.was_promoted() && any_two_writers(always))
    return "two sites take writes, although none was promoted";
  if (!settle(world)) return "the roles never settle";
  // An older directory can have got a standby that its other successor has never heard of.
  const auto can_talk = [&](size_t one, size_t other) {
    return !world.went_back() || world.has_address_of(one, other) ||
           world.has_address_of(other, one);
  };
  if (any_two_writers(can_talk)) return "two owners of the remotes keep taking writes";
  for (size_t each = 0; each < kCount && !world.went_back(); ++each) {
    if (!world.was_detached(each)) continue;
    // No other site can know what a fenced primary has done, so that one must answer first.
    const bool others_know = world.primary_of(each).role != shard::SiteRole::kFenced;
    if (drill_disturbs(world, each, false) || (others_know && drill_disturbs(world, each, true)))
      return "the promotion of the detached " + ThreeClusters::name(each) + " changes another site";
  }
  const bool has_writer = world.takes_writes(0) || world.takes_writes(1) || world.takes_writes(2);
  return has_writer || world.went_back() ? "" : "no cluster takes writes";
}

class RoleSearch {
 public:
  RoleSearch(int commands, bool with_copy) : with_copy_(with_copy) {
    steps_.emplace_back();
    open_.push_back({ThreeClusters(), commands, 0});
    if (with_copy) open_.push_back({ThreeClusters(/*with_copy=*/true), commands, 0});
  }

  // Returns the moves that lead to the first violation, or an empty string if no state has one.
  std::string run() {
    for (; !open_.empty(); open_.pop_front()) {
      const State& state = open_.front();
      if (std::string wrong = judge(state.world); !wrong.empty()) {
        for (size_t i = state.step; i != 0; i = steps_[i].before)
          wrong.insert(0, steps_[i].move + "; ");
        return wrong;
      }
      for (size_t cluster = 0; cluster < kCount; ++cluster)
        expand(state, cluster);
    }
    std::cout << steps_.size() << " states\n";
    return {};
  }
  size_t states() const { return steps_.size(); }

 private:
  struct State {
    ThreeClusters world;
    int commands = 0;  // that are left
    size_t step = 0;
  };
  struct Step {
    size_t before = 0;
    std::string move;
  };

  void attempt(const State& state, std::string move, int commands,
               const std::function<void(ThreeClusters&)>& change) {
    if (state.commands < commands) return;
    State next{state.world, state.commands - commands, steps_.size()};
    change(next.world);
    // A state that was reached with more commands left has all these successors too.
    const auto [known, is_new] = best_.try_emplace(xxh3(next.world.fingerprint()), next.commands);
    if (!is_new && known->second >= next.commands) return;
    known->second = next.commands;
    steps_.push_back({state.step, std::move(move)});
    open_.push_back(std::move(next));
  }

  void expand(const State& state, size_t cluster) {
    using World = ThreeClusters&;
    const std::string name = ThreeClusters::name(cluster);
    attempt(state, name + " switch", 1, [&](World w) { w.command(cluster, begin_switch); });
    attempt(state, name + " promote", 1, [&](World w) { w.command(cluster, begin_promotion); });
    attempt(state, name + " detach", 1, [&](World w) { w.detach(cluster); });
    attempt(state, name + " times out", 0, [&](World w) { w.time_out(cluster); });
    for (const Answer answer : {Answer::kArrives, Answer::kIsLost}) {
      const char* const how = answer == Answer::kIsLost ? " without an answer" : "";
      attempt(state, name + " goes on" + how, 0, [&](World w) { w.drive(cluster, answer); });
      for (const std::string& pair : state.world.pairs_of(cluster)) {
        attempt(state, std::string(name).append(" greets in ").append(pair).append(how), 0,
                [&](World w) { w.greet(cluster, pair, answer); });
      }
      for (size_t other = 0; other < kCount; ++other) {
        if (other == cluster) continue;
        attempt(state, name + " follow " + ThreeClusters::name(other) + how, 1,
                [&](World w) { w.follow(cluster, other, answer); });
      }
    }
    if (!with_copy_ || state.world.went_back()) return;
    if (!state.world.has_copy()) {
      attempt(state, name + " is copied", 0, [&](World w) { w.copy_directory(cluster); });
    } else if (cluster == 0) {
      attempt(state, "the copy starts", 0, [](World w) { w.start_from_copy(); });
    }
  }

  const bool with_copy_;
  std::deque<State> open_;
  std::deque<Step> steps_;
  std::unordered_map<uint64_t, int> best_;  // order: only looked up
};

void search_roles(int commands, bool with_copy) {
  RoleSearch search(commands, with_copy);
  EXPECT_EQ(search.run(), "");
  EXPECT_GT(search.states(), 1000U);
}

TEST(RoleEnumeration, OneOwnerTakesWritesAfterAnyCommands) {
  search_roles(7, /*with_copy=*/false);
}

TEST(RoleEnumeration, OneOwnerTakesWritesAfterAStartFromAnOlderDirectory) {
  search_roles(4, /*with_copy=*/true);
}

TEST(RoleEnumeration, ADetachmentEndsWithTheNextEnrolment) {
  ThreeClusters world;
  world.detach(0);
  world.copy_directory(0);
  world.follow(1, 0, Answer::kArrives);
  world.command(1, begin_promotion);
  world.drive(1, Answer::kArrives);
  world.start_from_copy();
  ASSERT_TRUE(settle(world));
  EXPECT_EQ(world.record(0).role, shard::SiteRole::kFenced);
  EXPECT_EQ(world.record(1).owner, world.record(0).owner);
}

TEST(RoleEnumeration, ADirectoryFromBeforeTheFirstPairingIsFencedAndCanFollow) {
  ThreeClusters world(/*with_copy=*/true);
  world.command(1, begin_promotion);
  ASSERT_TRUE(settle(world));
  const uint64_t takeovers = world.record(1).takeovers;
  world.start_from_copy();
  ASSERT_TRUE(world.takes_writes(0));
  ASSERT_TRUE(settle(world));
  EXPECT_EQ(world.record(0).role, shard::SiteRole::kFenced);
  EXPECT_EQ(world.record(1).takeovers, takeovers + 1);
  world.follow(0, 1, Answer::kArrives);
  EXPECT_EQ(world.record(0).role, shard::SiteRole::kStandby);
}

TEST(RoleEnumeration, AnUnknownPairIsAcceptedOnlyFromTheSameHistory) {
  Standing caller{.cluster = "B", .epoch = 2, .pairings = 1};
  caller.origin = "A";
  const SiteView site;
  EXPECT_TRUE(accepts_greeting(site, "AB", "A", caller));
  EXPECT_FALSE(accepts_greeting(site, "AB", "another cluster at that address", caller));
  SiteView fork;
  fork.record.owner = 7;
  EXPECT_FALSE(accepts_greeting(fork, "AB", "A", caller));
}

TEST(RoleEnumeration, ACopyWithANewIdIsStillOfTheSameHistory) {
  const std::string drawn(16, 'a');
  const std::string drawn_later(16, 'b');
  const placement::ClusterId original = placement::first_cluster_id(drawn, 7);
  Standing caller{.cluster = "B", .epoch = 2, .pairings = 1};
  caller.origin = hex(original);
  for (const placement::ClusterId& copy : {placement::descendant_cluster_id(drawn_later, original),
                                           placement::first_cluster_id(drawn_later, 7)}) {
    EXPECT_NE(copy, original);
    EXPECT_TRUE(accepts_greeting({}, "AB", hex(copy), caller));
  }
  EXPECT_FALSE(accepts_greeting({}, "AB", hex(placement::first_cluster_id(drawn, 8)), caller));
}

TEST(RoleEnumeration, AnOlderDirectoryThatHasGotAnotherStandbyIsNotFencedByTheFirst) {
  for (const bool heard_as_standby : {false, true}) {
    ThreeClusters world(/*with_copy=*/true);
    world.start_from_copy();
    world.follow(2, 0, Answer::kArrives);
    if (heard_as_standby) world.greet(1, world.record(1).pair, Answer::kArrives);
    world.command(1, begin_promotion);
    ASSERT_TRUE(settle(world));
    EXPECT_EQ(world.record(0).role, shard::SiteRole::kPrimary);
    EXPECT_NE(world.record(1).owner, world.record(0).owner);
  }
}

// Until then the former primary may have sent to them.
TEST(RoleEnumeration, EachWayOfFencingMakesTheSuccessorCheckItsDestinations) {
  ThreeClusters promoted;
  promoted.command(1, begin_promotion);
  promoted.drive(1, Answer::kArrives);
  std::vector<ThreeClusters> worlds(3, promoted);
  worlds[0].drive(1, Answer::kArrives);
  worlds[1].greet(1, promoted.record(1).pair, Answer::kArrives);
  worlds[2].follow(0, 1, Answer::kArrives);
  for (const ThreeClusters& world : worlds) {
    EXPECT_FALSE(world.takes_writes(0));
    EXPECT_EQ(world.record(1).takeovers, promoted.record(1).takeovers + 1);
  }
}

// Too slow for CI. Run these with --gtest_also_run_disabled_tests.
TEST(RoleEnumeration, DISABLED_LongerHistories) {
  search_roles(10, /*with_copy=*/false);
}
TEST(RoleEnumeration, DISABLED_LongerHistoriesWithAnOlderDirectory) {
  search_roles(6, /*with_copy=*/true);
}

}  // namespace
}  // namespace drumlin::site::test
