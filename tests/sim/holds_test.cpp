// Fibers that are held at their waits.
#include "sim/runtime/holds.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "runtime/fan_out.h"
#include "tests/sim/harness.h"

namespace drumlin::sim::test {
namespace {

constexpr CallSite kCommit{"src/router/txn.cpp", "commit"};
constexpr CallSite kTick{"src/replica/clock.cpp", "tick"};

struct HoldsTest : ::testing::Test {
  void begin(const Holds::Rule& rule) {
    world.holds().begin({rule},
                        [this](const Holds::Hold& hold) { ++held[std::string(hold.site)]; });
  }
  void boot(const std::function<void(Runtime&)>& body) {
    machine.boot([body](Runtime& runtime) {
      body(runtime);
      (void)runtime.sleep_for(1h);
    });
  }
  World world{1};
  Machine& machine = world.add_machine(NodeId(1));
  std::map<std::string, int> held;
};

TEST(HoldSite, IsNamedAlikeByEveryCompilerAndBuild) {
  EXPECT_EQ(name_of(kCommit), "router/txn.cpp:commit");
  EXPECT_EQ(name_of({"/tmp/mutant/src/router/txn.cpp", "commit<int>"}), "router/txn.cpp:commit");
  EXPECT_EQ(name_of({kDiskSite, "rpc connection"}), "disk:rpc_connection");
  EXPECT_EQ(name_of({"sim/run/run.cpp", "go"}), "");
}

TEST_F(HoldsTest, HoldOneFiberWhileTheOthersGoOn) {
  begin({.prefix = "router/", .longest = 4s});
  std::vector<std::string> order;
  boot([&](Runtime& runtime) {
    runtime.spawn("held", [&] {
      (void)runtime.sleep_for(1ms, nullptr, kCommit);
      order.emplace_back("commit");
    });
    (void)runtime.sleep_for(500ms, nullptr, kTick);
    order.emplace_back("tick");
  });
  world.run_for(5s);
  EXPECT_EQ(order, (std::vector<std::string>{"tick", "commit"}));
  EXPECT_EQ(held, (std::map<std::string, int>{{"router/txn.cpp:commit", 1}}));
}

TEST_F(HoldsTest, TheProductsWaitsNameTheirCallers) {
  begin({.longest = 1s});
  boot([](Runtime& runtime) { fan_out(runtime, "step", 2, 2, [](size_t) {}); });
  world.run_for(5s);
  EXPECT_TRUE(held.contains("runtime/fan_out.cpp:fan_out"));
}

TEST_F(HoldsTest, ABusySiteHoldsNoMoreOftenThanARareOne) {
  begin({.every = 1s, .longest = 1ms});
  boot([](Runtime& runtime) {
    for (int i = 1; i <= 20'000; ++i) {
      (void)runtime.sleep_for(5ms, nullptr, kTick);
      if (i % 100 == 0) runtime.may_wait(kCommit);
    }
  });
  world.run_for(200s);
  EXPECT_GT(held["router/txn.cpp:commit"], 40);
  EXPECT_LT(held["replica/clock.cpp:tick"], 3 * held["router/txn.cpp:commit"]);
}

TEST_F(HoldsTest, TheEndReleasesEveryFiber) {
  begin({.longest = 1h});
  int passed = 0;
  boot([&](Runtime& runtime) {
    for (; passed < 2; ++passed)
      runtime.may_wait(kCommit);
  });
  world.run_for(1s);
  EXPECT_EQ(passed, 0);
  world.holds().end();
  world.run_for(1ms);
  EXPECT_EQ(passed, 2);
}

TEST_F(HoldsTest, AHeldFiberDiesWithItsNode) {
  begin({.longest = 1h});
  bool passed = false;
  boot([&](Runtime& runtime) {
    runtime.may_wait(kCommit);
    passed = true;
  });
  world.run_for(1s);
  machine.kill();
  world.holds().end();
  world.run_for(2h);
  EXPECT_EQ(held.size(), 1u);
  EXPECT_FALSE(passed);
}

// The shrinker relies on this.
TEST(HoldRule, ALowerPercentageChoosesASubsetWithEverySeed) {
  const auto chosen = [](uint64_t seed, uint32_t percent) {
    std::set<std::string> out;
    World world(seed);
    world.holds().begin({{.percent = percent, .salt = 7, .longest = 1ms}},
                        [&](const Holds::Hold& hold) { out.emplace(hold.site); });
    world.add_machine(NodeId(1)).boot([](Runtime& runtime) {
      for (int i = 0; i < 100; ++i)
        runtime.may_wait({kCommit.file, std::to_string(i).c_str()});
    });
    world.run_for(1s);
    return out;
  };
  const std::set<std::string> half = chosen(1, 50);
  const std::set<std::string> tenth = chosen(2, 10);
  EXPECT_GT(tenth.size(), 2u);
  EXPECT_GT(half.size(), 2 * tenth.size());
  EXPECT_TRUE(std::ranges::includes(half, tenth));
}

}  // namespace
}  // namespace drumlin::sim::test
