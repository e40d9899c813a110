// Backups of a cluster that has lost the bytes of objects.
#include <gtest/gtest.h>

#include "backup/prune.h"
#include "backup/restore.h"
#include "backup/save.h"
#include "tests/backup/fakes.h"

namespace drumlin::backup {
namespace {

class LostBodies : public testing::Test {
 protected:
  Manifest save_cut() {
    world.pause(1s);
    said.clear();
    SaveOptions options;
    options.report = [this](const std::string& line) { said += line + "\n"; };
    return save(cluster, files, options).value();
  }
  // The restored keys, and after them the number of missing versions.
  std::string restored(const RestoreOptions& options = {}) {
    test::FakeCluster target(world);
    const Restored done = restore(target, files, options).value();
    std::string out;
    for (const auto& [name, content] : target.content)
      out += name.second + " ";
    return out + std::to_string(done.lost);
  }
  void put_and_lose(const std::string& key) {
    world.pause(1s);
    cluster.put("b", key, std::string(700, 'x'));
    cluster.fail_last_chunk(Status(Code::kCorrupt, "gone"));
  }

  test::SeededWorld world;
  test::Files files;
  test::FakeCluster cluster{world};
  std::string said;
};

TEST_F(LostBodies, AVersionThatCameAndWentIsMissingOnlyAtItsMoments) {
  world.run([&] {
    cluster.put("b", "a", "small");
    EXPECT_EQ(save_cut().lost, 0u);
    put_and_lose("k");
    const WallTime existed = world.clock().wall();
    world.pause(1s);
    cluster.erase("b", "k");
    EXPECT_EQ(save_cut().lost, 1u);
    EXPECT_NE(said.find("the object k of "), std::string::npos) << said;
    EXPECT_EQ(save_cut().lost, 0u);
    EXPECT_EQ(restored(), "a 0");
    EXPECT_EQ(restored({0, existed}), "a 1");
  });
}

TEST_F(LostBodies, EachCutNamesALostVersionUntilItCanBeRead) {
  world.run([&] {
    cluster.put("b", "k", "earlier content");
    save_cut();
    put_and_lose("k");
    EXPECT_EQ(save_cut().lost, 1u);
    cluster.describe("b", "k");
    const Manifest again = save_cut();
    EXPECT_EQ(again.lost, 1u);
    EXPECT_EQ(again.bytes, 0u) << "the chunks that can be read are not copied in vain";
    ASSERT_TRUE(prune(world, files, {}).ok());
    EXPECT_EQ(restored(), "1");
    cluster.fail_last_chunk(Status(Code::kUnavailable));
    EXPECT_EQ(save_cut().lost, 1u);
    cluster.fail_last_chunk({});
    EXPECT_EQ(save_cut().lost, 0u);
    test::FakeCluster target(world);
    EXPECT_EQ(restore(target, files, {})->lost, 0u);
    EXPECT_EQ(target.content, cluster.content);
  });
}

TEST_F(LostBodies, AFullCopyKeepsTheBytesThatOnlyTheBackupHas) {
  world.run([&] {
    cluster.put("b", "k", std::string(700, 'x'));
    save_cut();
    cluster.fail_last_chunk(Status(Code::kCorrupt, "gone"));
    cluster.drops_changes = true;
    const Manifest full = save_cut();
    EXPECT_TRUE(full.buckets.front().full);
    EXPECT_EQ(full.lost, 0u);
    ASSERT_TRUE(prune(world, files, {}).ok());
    test::FakeCluster target(world);
    EXPECT_EQ(restore(target, files, {})->lost, 0u);
    EXPECT_EQ(target.content, cluster.content);
  });
}

TEST_F(LostBodies, ANewUploadEndsTheLoss) {
  world.run([&] {
    put_and_lose("k");
    EXPECT_EQ(save_cut().lost, 1u);
    cluster.put("b", "k", "again");
    EXPECT_EQ(save_cut().lost, 0u);
    EXPECT_EQ(restored(), "k 0");
  });
}

TEST_F(LostBodies, BytesThatAreOutOfReachFailTheRun) {
  world.run([&] {
    put_and_lose("k");
    cluster.fail_last_chunk(Status(Code::kUnavailable));
    const auto cut = save(cluster, files, {});
    EXPECT_TRUE(cut.is(Code::kUnavailable));
    EXPECT_NE(cut.status().message().find("the object k of "), std::string::npos);
  });
}

}  // namespace
}  // namespace drumlin::backup
