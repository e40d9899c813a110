// Times to live: an object is deleted by the first entry that comes after its time, whatever became
// of the key before.
#include <gtest/gtest.h>

#include <map>

#include "base/rng.h"
#include "shard/invariants/check_rows.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct ExpiryTest : ::testing::Test {
  void SetUp() override {
    r.run(RaiseLevel{kNewestLevel, "a name"});
    r.open_row();
  }
  void write(const std::string& key, uint64_t ttl_ms) {
    Put request = put(key, "x", kIncarnation, epoch);
    request.attributes.ttl_ms = ttl_ms;
    ASSERT_EQ(r.run(request, {}, now).code, Code::kOk);
  }
  void expire() { r.run(ExpireObjects(), {}, now); }
  bool exists(const std::string& key) const {
    return r.get(key, kIncarnation, epoch).object.has_value();
  }

  Replica r;
  uint64_t epoch = 1;
  WallTime now = at(0) + 1h;
};

TEST_F(ExpiryTest, AnObjectGoesWhenItsTimeIsOver) {
  EXPECT_EQ(r.shard.next_expiry(), WallTime::max());
  write("k", 5000);
  write("stays", 0);
  EXPECT_EQ(r.shard.next_expiry(), now + 5s);
  EXPECT_EQ(r.get("k").object->expires, now + 5s);
  now += 4999ms;
  expire();
  EXPECT_TRUE(exists("k"));
  now += 1ms;
  expire();
  EXPECT_FALSE(exists("k"));
  EXPECT_TRUE(exists("stays"));
  EXPECT_EQ(r.applied.bodies.size(), 1u) << "its bytes go, too";
  EXPECT_EQ(r.shard.next_expiry(), WallTime::max());
}

TEST_F(ExpiryTest, TheLastWriteDecides) {
  write("k", 1000);
  write("k", 0);
  now += 10s;
  expire();
  EXPECT_TRUE(exists("k"));
  write("k", 1000);
  r.run(SetTags{"b", kIncarnation, epoch, "k", {{"a", "b"}}}, {}, now);
  EXPECT_EQ(r.get("k").object->expires, now + 1s) << "tags do not prolong it";
  ReplaceMetadata replace_metadata;
  static_cast<Put&>(replace_metadata) = put("k", "", kIncarnation, epoch);
  replace_metadata.version = r.get("k").object->version;
  ASSERT_EQ(r.run(replace_metadata, {}, now).code, Code::kOk);
  now += 10s;
  expire();
  EXPECT_TRUE(exists("k")) << "a copy onto itself without a time to live has none";
}

TEST_F(ExpiryTest, InABucketWithVersionsAMarkerHidesIt) {
  ++epoch;
  r.run(ReopenRow{{"b", kIncarnation, epoch, false, Versioning::kEnabled}});
  write("k", 1000);
  const uint64_t version = r.shard.applied().value();
  now += 1s;
  expire();
  EXPECT_FALSE(exists("k"));
  const uint64_t marker = r.shard.applied().value();
  r.run(DeleteIf{del("k", kIncarnation, epoch), {}, {}, marker}, {}, now);
  ASSERT_TRUE(exists("k"));
  EXPECT_EQ(r.get("k", kIncarnation, epoch).object->version, version);
  now += 100s;
  expire();
  EXPECT_TRUE(exists("k")) << "who brings it back wants it to stay";
}

TEST_F(ExpiryTest, AgreesWithAPlainModel) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Rng rng(seed);
    r = Replica();
    epoch = 1;
    SetUp();
    std::map<std::string, WallTime> model;
    for (int step = 0; step < 200; ++step) {
      now += std::chrono::milliseconds(rng.below(300));
      const std::string key = std::to_string(rng.below(8));
      if (rng.chance(1, 2)) {
        const uint64_t ttl = rng.chance(1, 3) ? 0 : 1 + rng.below(1000);
        write(key, ttl);
        model[key] = ttl == 0 ? WallTime::max() : now + std::chrono::milliseconds(ttl);
      } else if (rng.chance(1, 3)) {
        r.run(del(key), {}, now);
        model.erase(key);
      } else {
        expire();
        std::erase_if(model, [&](const auto& each) { return each.second <= now; });
        for (int k = 0; k < 8; ++k)
          ASSERT_EQ(exists(std::to_string(k)), model.contains(std::to_string(k))) << seed;
      }
      ASSERT_EQ(check_rows(r.kv, r.shard.keys()).value(), "") << seed;
    }
  }
}

}  // namespace
}  // namespace drumlin::shard::test
