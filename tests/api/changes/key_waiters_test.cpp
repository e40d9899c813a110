// The waiters of a namespace share one read of its feed, and each is woken for its own key.
#include "api/changes/key_waiters.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.h"
#include "tests/support/world.h"

namespace drumlin::api {
namespace {

// A feed of one partition. Each answer takes a millisecond.
class OneFeed final : public store::Store {
 public:
  explicit OneFeed(Runtime& runtime)
      : runtime_(runtime), news_(runtime.scheduler(), runtime.clock()) {}

  void write(const std::string& key) {
    keys_.push_back(key);
    news_.notify_all();
  }
  int64_t version(const std::string& key) const { return std::ranges::count(keys_, key); }
  void tell(const store::Notice& /*notice*/) override {}

  int reads = 0;
  Status failure;
  bool gap = false;

 protected:
  Result<store::Answer> answer_to(store::Request request, const store::Call& /*call*/) override {
    const auto read = get<store::ReadChanges>(std::move(request));
    ++reads;
    if (read.after && read.after->delivered[0] == keys_.size())
      (void)news_.wait(after(runtime_.clock(), read.wait));
    (void)runtime_.sleep_for(1ms);
    DRUMLIN_TRY(failure);
    store::Changes out{{}, {1, {keys_.size()}}, gap};
    for (size_t i = read.after && !gap ? read.after->delivered[0] : SIZE_MAX; i < keys_.size();
         ++i) {
      auto event = std::make_shared<shard::Event>();
      event->key = keys_[i];
      out.changes.push_back({i + 1, std::move(event)});
    }
    return store::Answer(std::move(out));
  }

 private:
  Runtime& runtime_;
  WaitQueue news_;
  std::vector<std::string> keys_;
};

struct KeyWaitersTest : ::testing::Test {
  ~KeyWaitersTest() override { world.scheduler().kill(world.domain()); }

  // Adds the key to `woken` if its waiter is woken within a minute.
  void wait_for(const std::string& key) {
    world.spawn("waiter", [this, key] {
      KeyWaiters::Waiter waiter(all, "~n", key);
      if (!waiter.arm().ok()) {
        ++refused;
      } else if (waiter.wait(after(world.clock(), 60s))) {
        woken.push_back(key);
      }
    });
  }
  void pass(Duration time) { ASSERT_TRUE(world.sleep_for(time).ok()); }

  drumlin::test::World world;
  OneFeed feed{world};
  KeyWaiters all{world, feed, 5s};
  std::vector<std::string> woken;
  int refused = 0;
};

TEST_F(KeyWaitersTest, OnlyThoseOfTheChangedKeyWake) {
  world.run([&] {
    for (int i = 0; i < 200; ++i)
      wait_for(std::to_string(i % 100));
    pass(10s);
    EXPECT_EQ(feed.reads, 2) << "one for the cursor, and one that waits";
    feed.write("1");
    pass(10ms);
    EXPECT_EQ(woken, (std::vector<std::string>{"1", "1"}));
  });
}

TEST_F(KeyWaitersTest, AGapOrAFailureWakesAll) {
  world.run([&] {
    for (const bool gap : {true, false}) {
      woken.clear();
      wait_for("a");
      wait_for("b");
      pass(10ms);
      feed.gap = gap;
      if (!gap) feed.failure = Status(Code::kUnavailable);
      feed.write("c");
      pass(10ms);
      EXPECT_EQ(woken.size(), 2U);
      feed.gap = false;
    }
    feed.reads = 0;
    wait_for("a");
    wait_for("b");
    pass(10ms);
    EXPECT_EQ(refused, 2);
    EXPECT_EQ(feed.reads, 1);
  });
}

// Waiters come and go, so the turn to read the feed changes hands in every way.
TEST_F(KeyWaitersTest, NoChangeIsMissed) {
  Rng rng(1);
  int checked = 0;
  std::vector<Instant> written[8];
  world.run([&] {
    for (int i = 0; i < 3000; ++i) {
      const uint64_t number = rng.below(8);
      const std::string key = std::to_string(number);
      if (rng.chance(1, 2)) {
        feed.write(key);
        written[number].push_back(world.clock().now());
      } else {
        const Duration timeout = std::chrono::milliseconds(rng.between(1, 60));
        world.spawn("waiter", [&, key, number, timeout] {
          KeyWaiters::Waiter waiter(all, "~n", key);
          ASSERT_TRUE(waiter.arm().ok());
          const auto known = static_cast<size_t>(feed.version(key));
          (void)waiter.wait(after(world.clock(), timeout));
          if (written[number].size() == known) return;
          ++checked;
          EXPECT_LE(world.clock().now() - written[number][known], 3ms);
        });
      }
      if (rng.chance(2, 3)) pass(std::chrono::milliseconds(rng.between(1, 8)));
    }
    pass(1s);
  });
  EXPECT_GT(checked, 300);
}

}  // namespace
}  // namespace drumlin::api
