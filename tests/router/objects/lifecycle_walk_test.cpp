// A round of lifecycle rules over the partitions that a node leads.
#include <gtest/gtest.h>

#include "router/objects/expiry.h"
#include "tests/router/cluster.h"

namespace drumlin::router::test {
namespace {

// Leads a shard when it is asked, and has an empty replica of it after the next wait.
struct LeavingLeader final : replica::ReplicaSet {
  LeavingLeader(replica::Services& services, Scheduler& own_scheduler)
      : ReplicaSet(services, {}, {}), scheduler(own_scheduler) {}
  NodeId leader(uint32_t /*shard*/) const override {
    led_at = scheduler.switches();
    return NodeId(1);
  }
  uint32_t shard_level(uint32_t /*shard*/) const override {
    return scheduler.switches() == led_at ? shard::kNewestLevel : 0;
  }
  shard::ShardSite site(uint32_t /*shard*/) const override { return {}; }
  WallTime cluster_time(const Clock& at) const override { return at.wall() + 24h; }

  Scheduler& scheduler;
  mutable uint64_t led_at = 0;
};

TEST(LifecycleWalk, DeletesOnlyBehindALaterVersionAlsoAfterItsReplicaHasLeft) {
  Cluster c;
  replica::Services services = c.storage.services(c.world, c.world.observer());
  LeavingLeader own(services, c.world.scheduler());
  c.run([&] {
    raise_all(c);
    const auto router = c.router();
    const auto client = c.client();
    Buckets buckets(c.world, c.world.observer(), *client);
    ASSERT_TRUE(buckets.create("b", c.in(5s)).ok());
    lifecycle::Rule rule;
    rule.enabled = true;
    rule.noncurrent_days = 1;
    const shard::Pairs settings = {
        {std::string(shard::kVersioningItem), std::string(shard::kVersioningEnabled)},
        {std::string(shard::kLifecycleItem), lifecycle::encode({rule}, "")}};
    for (const auto& [item, value] : settings)
      ASSERT_TRUE(buckets.set({"b", item, value}, c.in(5s)).ok());
    for (const char* body : {"old", "new"})
      ASSERT_TRUE(router->put_object("b", "k", {}, Blob(std::string(body)), {}, c.in(5s)).ok());

    std::vector<uint64_t> behind;
    c.before_apply = [&](uint32_t /*shard*/, const shard::Command& command) {
      if (const auto* del = get_if<shard::DeleteIf>(&command.payload))
        behind.push_back(del->behind);
    };
    Expiry expiry(c.world, c.world.observer(), NodeId(1), *client, own, buckets, 10s);
    Cancellation stop;
    c.world.spawn("lifecycle", [&] { expiry.run(stop); });
    ASSERT_TRUE(c.world.sleep_for(5s).ok());
    stop.cancel();
    ASSERT_TRUE(c.world.sleep_for(1s).ok());
    router->stop();
    ASSERT_EQ(behind.size(), 1U);
    EXPECT_NE(behind.front(), 0U);
  });
}

// Applies the rule to the bucket "b". `interfere` runs once, when the first command of that
// kind has reached its shard, which has not applied it yet.
template <typename Command>
void walk_beside(Cluster& c, const lifecycle::Rule& rule, const std::function<void()>& interfere) {
  replica::Services services = c.storage.services(c.world, c.world.observer());
  LeavingLeader own(services, c.world.scheduler());
  const auto client = c.client();
  Buckets buckets(c.world, c.world.observer(), *client);
  const std::string item(shard::kLifecycleItem);
  ASSERT_TRUE(buckets.set({"b", item, lifecycle::encode({rule}, "")}, c.in(5s)).ok());
  bool interfered = false;
  c.before_apply = [&](uint32_t /*shard*/, const shard::Command& command) {
    if (holds_alternative<Command>(command.payload) && !std::exchange(interfered, true))
      interfere();
  };
  Expiry expiry(c.world, c.world.observer(), NodeId(1), *client, own, buckets, 10s);
  Cancellation stop;
  c.world.spawn("lifecycle", [&] { expiry.run(stop); });
  ASSERT_TRUE(c.world.sleep_for(5s).ok());
  stop.cancel();
  ASSERT_TRUE(c.world.sleep_for(1s).ok());
  c.before_apply = nullptr;
  EXPECT_TRUE(interfered);
}

TEST(LifecycleWalk, KeepsAVersionThatBecomesOneOfTheNewestMeanwhile) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto router = c.router();
    ASSERT_TRUE(router->create_bucket("b", c.in(5s)).ok());
    const store::Configure enable{"b", std::string(shard::kVersioningItem),
                                  std::string(shard::kVersioningEnabled)};
    ASSERT_TRUE(router->ask(store::Configure(enable), c.in(5s)).ok());
    std::vector<uint64_t> ids;
    for (int i = 0; i < 4; ++i) {
      const auto put = router->put_object("b", "k", {}, Blob(std::string("x")), {}, c.in(5s));
      ids.push_back(put.value().named.value().id);
    }
    lifecycle::Rule rule;
    rule.enabled = true;
    rule.noncurrent_days = 1;
    rule.keeps = 1;
    walk_beside<shard::DeleteIf>(c, rule, [&] {
      EXPECT_TRUE(router->ask(store::DeleteObject{"b", "k", {}, ids[2]}, c.in(5s)).ok());
    });
    const auto has = [&](uint64_t id) {
      return router->ask(store::GetObject{"b", "k", false, {}, 0, id}, c.in(5s)).value().found;
    };
    EXPECT_TRUE(has(ids[1]));
    EXPECT_FALSE(has(ids[0]));
    router->stop();
  });
}

TEST(LifecycleWalk, AbortsNoUploadAfterItsRuleIsDeleted) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto router = c.router();
    ASSERT_TRUE(router->create_bucket("b", c.in(5s)).ok());
    store::BeginUpload begin;
    begin.bucket = "b";
    begin.key = "k";
    const uint64_t upload = router->ask(std::move(begin), c.in(5s)).value().upload;
    lifecycle::Rule rule;
    rule.enabled = true;
    rule.upload_days = 1;
    walk_beside<shard::AbortUpload>(c, rule, [&] {
      const std::string item(shard::kLifecycleItem);
      EXPECT_TRUE(router->ask(store::Configure{"b", item, {}}, c.in(5s)).ok());
    });
    EXPECT_TRUE(router->ask(store::ListParts{"b", "k", upload}, c.in(5s)).value().found);
    router->stop();
  });
}

}  // namespace
}  // namespace drumlin::router::test
