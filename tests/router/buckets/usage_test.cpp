// What buckets hold, summed over their partitions.
#include <gtest/gtest.h>

#include "tests/router/cluster.h"

namespace drumlin::router::test {
namespace {

TEST(Usage, IsTheSumOfAllPartitions) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto router = c.router();
    for (const char* bucket : {"aaa", "bbb", "ccc"})
      ASSERT_TRUE(router->create_bucket(bucket, c.in(5s)).ok());
    for (int i = 0; i < 20; ++i) {
      const std::string key = "key " + std::to_string(i);
      ASSERT_TRUE(
          router->put_object("bbb", key, {}, Blob(std::string("12345")), {}, c.in(5s)).ok());
    }
    ASSERT_TRUE(router->delete_object("bbb", "key 3", {}, c.in(5s)).ok());
    const auto usage = router->ask(store::ListUsage{{"", "aaa", 1000}}, c.in(5s)).value();
    ASSERT_EQ(usage.buckets.size(), 2u);
    EXPECT_TRUE(usage.counted);
    EXPECT_EQ(usage.buckets[0].bucket.name, "bbb");
    EXPECT_EQ(usage.buckets[0].objects, 19u);
    EXPECT_EQ(usage.buckets[0].bytes, 95u);
    EXPECT_EQ(usage.buckets[1].objects, 0u);
  });
}

TEST(Usage, ReportsAnUnfinishedCount) {
  Cluster c;
  c.run([&] {
    const auto router = c.router();
    ASSERT_TRUE(router->create_bucket("bbb", c.in(5s)).ok());
    EXPECT_FALSE(router->ask(store::ListUsage{}, c.in(5s)).value().counted);
    c.refuse_queries[2] = Status(Code::kUnsupported, "unknown kind of query: 7");
    EXPECT_TRUE(router->ask(store::ListUsage{}, c.in(5s)).is(Code::kUnsupported));
  });
}

TEST(Usage, ALargeWriteIsNotAdmittedByAnEarlierMeasurement) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto here = c.router();
    const auto there = c.router();
    ASSERT_TRUE(here->create_bucket("bbb", c.in(5s)).ok());
    const store::Configure quota{"bbb", "quota", shard::quota_item({.bytes = 1000})};
    ASSERT_TRUE(here->ask(quota, c.in(5s)).ok());
    const auto put = [&](Router& router, const char* key, size_t bytes) {
      return router.put_object("bbb", key, {}, Blob(std::string(bytes, 'x')), {}, c.in(5s))
          .status();
    };
    ASSERT_TRUE(put(*here, "a", 1).ok());
    ASSERT_TRUE(put(*there, "b", 900).ok());
    EXPECT_TRUE(put(*here, "c", 900).is(Reason::kOverQuota));
  });
}

}  // namespace
}  // namespace drumlin::router::test
