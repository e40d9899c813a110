// Backups whose cut finds a transaction that is committed, but not yet applied everywhere.
#include <gtest/gtest.h>

#include "backup/restore.h"
#include "backup/save.h"
#include "tests/backup/fakes.h"

namespace drumlin::backup {
namespace {

TEST(LateTransactions, AWriteBetweenTheCutAndTheLatePartIsInTheNextBackup) {
  test::SeededWorld world;
  test::Files files;
  test::FakeCluster cluster(world);
  const auto save_cut = [&] {
    world.pause(1s);
    ASSERT_TRUE(save(cluster, files, {}).ok());
  };
  world.run([&] {
    cluster.put("b", "first", "1");
    save_cut();
    cluster.after_open_cut = [&] {
      for (const char key : std::string_view("abcdef"))  // some are in each partition
        cluster.put("b", std::string(1, key), "2");
      cluster.put("b", std::string(test::FakeCluster::kLateKey), "3");
    };
    save_cut();
    save_cut();
    test::FakeCluster target(world);
    ASSERT_TRUE(restore(target, files, {}).ok());
    EXPECT_EQ(target.content.size(), 8U);
    EXPECT_EQ(target.content, cluster.content);
  });
}

}  // namespace
}  // namespace drumlin::backup
