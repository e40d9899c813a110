// examine_survivor(): the report on a surviving disk before it becomes a new cluster.
#include "node/recovery/new_cluster.h"

#include <gtest/gtest.h>

#include "node/identity.h"
#include "node/recovery/replacement.h"
#include "tests/node/configs.h"
#include "tests/wal/machine.h"

namespace drumlin::node::test {
namespace {

TEST(NewCluster, ReportsTheUnfilledShardsOfADisk) {
  wal::test::Machine machine;
  Config config = cluster(3);
  config.shards = 4;
  DRUMLIN_CHECK_OK(config.validate());
  machine.run([&] {
    const InitialDisk found = inspect_disk(machine, config).value();
    std::unique_ptr<wal::SuperblockStore> superblock;
    ASSERT_TRUE(enter_disk(machine, machine.observer(), config, found, superblock).ok());
    ASSERT_TRUE(take_over(*superblock, {}, {GroupId(0), GroupId(1), GroupId(3)}).ok());
    ASSERT_TRUE(superblock
                    ->change([](wal::Superblock& block) {
                      block.losses.erase(GroupId(0));  // filled since
                      block.losses[GroupId(2)] = {9, wal::Loss::Cause::kHole, Term(), LogIndex(),
                                                  "wal/1 at offset 5"};
                    })
                    .ok());
    const auto survivor = examine_survivor(machine, config);
    ASSERT_TRUE(survivor.ok()) << survivor.status().to_string();
    EXPECT_EQ(survivor->unfilled, (std::vector<uint32_t>{1, 3}));
    EXPECT_EQ(survivor->damaged, (std::vector<uint32_t>{2}));
  });
}

}  // namespace
}  // namespace drumlin::node::test
