// A node's copy of the registry.
#include "membership/local_registry.h"

#include <gtest/gtest.h>

#include "tests/node/configs.h"
#include "tests/support/world.h"

namespace drumlin::membership {
namespace {

struct LocalRegistryTest : ::testing::Test {
  void open(Config given) {
    config = std::move(given);
    ASSERT_TRUE(config.validate().ok());
    const auto store = [this](const Enrollment& next) {
      events.push_back("store " + std::to_string(next.registry.version) + " over " + version());
      ASSERT_TRUE(world.sleep_for(1ms).ok());
    };
    copy.emplace(world, config, LocalRegistry::Events{store, [this] {
                                                        events.push_back("adopted " + version());
                                                      }});
  }
  std::string version() const { return std::to_string(copy->get().version); }
  placement::Registry at(uint64_t number) const {
    placement::Registry out = copy->get();
    out.version = number;
    return out;
  }

  drumlin::test::World world;
  Config config;
  std::optional<LocalRegistry> copy;
  std::vector<std::string> events;
};

TEST_F(LocalRegistryTest, IsDurableBeforeItIsUsedAndNeverGoesBack) {
  open(node::test::cluster(3));
  for (const uint64_t number : {2U, 1U, 2U, 3U})
    world.spawn("peer", [this, number] { copy->adopt(at(number)); });
  world.run([] {});
  EXPECT_EQ(events, (std::vector<std::string>{"store 2 over 0", "adopted 2", "store 3 over 2",
                                              "adopted 3"}));
}

TEST_F(LocalRegistryTest, RefusesBytesThatDoNotFitTheCluster) {
  open(node::test::cluster(3));
  placement::Registry other = at(5);
  other.shards.pop_back();
  world.run([&] {
    EXPECT_TRUE(copy->adopt(other.encode()).is(Code::kCorrupt));
    EXPECT_FALSE(copy->adopt("no registry").ok());
    EXPECT_TRUE(copy->adopt("").ok());
  });
  EXPECT_TRUE(events.empty());
}

TEST_F(LocalRegistryTest, RemembersAlsoTheFoundersThatHadNoReplica) {
  Config given = node::test::cluster(4);
  given.shards = 1;
  open(given);
  placement::Registry first = at(1);
  first.names_disks = true;
  world.run([&] { copy->adopt(first); });
  EXPECT_EQ(Enrollment::decode(copy->enrollment().encode())->founders,
            (placement::Nodes{NodeId(1), NodeId(2), NodeId(3), NodeId(4)}));
}

TEST_F(LocalRegistryTest, ASingleNodeDrawsASecretWithItsFirstRegistry) {
  open(node::test::single());
  EXPECT_TRUE(copy->has_sole_copies());
  world.run([this] { copy->adopt(at(1)); });
  EXPECT_EQ(copy->enrollment().secret.size(), 64U);
}

}  // namespace
}  // namespace drumlin::membership
