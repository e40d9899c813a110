// Transactions in the stream of changes, against a model of shards that lock keys and finish in any
// order.
#include "feed/merge.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "base/rng.h"

namespace drumlin::feed {
namespace {

constexpr uint32_t kModelShards = 4;
const std::vector<uint32_t> kShardOf{2, 0, 1};  // by partition; shard 3 has none

// Its `size` counts the changes of the key.
struct ModelShard {
  std::vector<Change> changes;
  uint64_t applied = 0;
  std::set<uint64_t> open;
  std::set<std::string> locked;

  uint64_t oldest() const { return open.empty() ? 0 : *open.begin(); }
  PartitionChanges after(uint64_t known, size_t limit) const {
    PartitionChanges out{{}, applied, oldest(), false};
    for (const Change& change : changes) {
      if (change.index <= known) continue;
      if (out.changes.size() >= limit && out.changes.back().index != change.index) {
        return {out.changes, out.changes.back().index, out.changes.back().event->open, true};
      }
      out.changes.push_back(change);
    }
    return out;
  }
};

struct ModelCluster {
  struct Part {
    std::string id;
    std::vector<shard::PreparedAt> prepared;
    shard::PreparedAt own;
    std::vector<std::string> keys;  // none: it has checked a condition
  };

  void write(uint32_t number, const std::vector<std::string>& keys, const Part& of) {
    ModelShard& shard = shards[number];
    ++shard.applied;
    for (const std::string& key : keys) {
      shard::Event event;
      event.key = key;
      event.transaction = of.id;
      event.prepared = of.prepared;
      event.open = shard.oldest();
      event.time = WallTime(Duration(static_cast<int64_t>(++now + rng.below(20))));
      if (number == kModelShards - 1) continue;
      event.size = ++written[key];
      shard.changes.push_back({shard.applied, std::make_shared<const shard::Event>(event)});
    }
  }
  std::vector<std::string> free_keys(uint32_t number) {
    std::vector<std::string> out;
    for (int i = 0; i < 4; ++i) {
      const std::string key = std::to_string(number) + "/" + std::to_string(i);
      if (rng.chance(1, 3) && !shards[number].locked.contains(key)) out.push_back(key);
    }
    return out;
  }
  void commit() {
    std::vector<Part> parts;
    std::vector<shard::PreparedAt> prepared;
    for (uint32_t number = 0; number < kModelShards; ++number) {
      if (rng.chance(1, 3)) continue;
      ModelShard& shard = shards[number];
      prepared.push_back({number, ++shard.applied});
      shard.open.insert(shard.applied);
      parts.push_back({"t" + std::to_string(now), {}, prepared.back(), free_keys(number)});
      shard.locked.insert(parts.back().keys.begin(), parts.back().keys.end());
    }
    ++now;
    for (Part& part : parts) {
      part.prepared = prepared;
      unfinished.push_back(part);
    }
  }
  void finish_one() {
    std::swap(unfinished[rng.below(unfinished.size())], unfinished.back());
    const Part& part = unfinished.back();
    write(part.own.shard, part.keys, part);
    ModelShard& shard = shards[part.own.shard];
    shard.open.erase(part.own.index);
    for (const std::string& key : part.keys)
      shard.locked.erase(key);
    unfinished.pop_back();
  }
  void step() {
    const auto number = static_cast<uint32_t>(rng.below(kModelShards));
    if (rng.chance(1, 5)) commit();
    if (rng.chance(1, 3)) write(number, free_keys(number), {});
    if (!unfinished.empty() && rng.chance(2, 3)) finish_one();
  }

  Rng rng;
  std::vector<ModelShard> shards = std::vector<ModelShard>(kModelShards);
  std::vector<Part> unfinished = {};
  std::map<std::string, uint64_t> written = {};
  uint64_t now = 0;
};

// Reads further as router::Feeds does, and keeps its position as a cursor.
struct ModelReader {
  std::vector<Change> read(const ModelCluster& cluster, size_t limit, bool divide = false) {
    Position position = parse_position(cursor).value();
    std::vector<PartitionChanges> fetched;
    for (size_t i = 0; i < kShardOf.size(); ++i)
      fetched.push_back(cluster.shards[kShardOf[i]].after(position.delivered[i], limit));
    Merged merged;
    for (bool further = true; further;) {
      merged = merge(fetched, kShardOf, limit, divide, position);
      further = false;
      for (const uint32_t i : merged.awaited) {
        if (!merged.changes.empty() || !fetched[i].more) continue;
        fetched[i].append(cluster.shards[kShardOf[i]].after(fetched[i].through, limit));
        further = true;
      }
    }
    cursor = to_text(position);
    max_ahead = std::max(max_ahead, position.ahead.size());
    std::string previous;
    for (const Change& change : merged.changes) {
      const shard::Event& event = *change.event;
      EXPECT_EQ(event.size, ++heard[event.key]) << event.key;
      const bool begins = !event.transaction.empty() && event.transaction != previous;
      if (begins && !transactions.insert(event.transaction).second) ++divided;
      previous = event.transaction;
    }
    return merged.changes;
  }

  std::string cursor = to_text({1, std::vector<uint64_t>(kShardOf.size(), 0)});
  std::map<std::string, uint64_t> heard;
  std::set<std::string> transactions;
  size_t divided = 0;
  size_t max_ahead = 0;
};

TEST(Merge, DoesNotWaitForAPrepareThatIsLost) {
  shard::Event event;
  event.key = "key";
  event.transaction = "t";
  event.prepared = {{kShardOf[0], 4}, {kShardOf[1], 9}};
  std::vector<PartitionChanges> fetched(kShardOf.size(), PartitionChanges{{}, 5});
  fetched[0].changes.push_back({5, std::make_shared<const shard::Event>(event)});
  Position position{1, {3, 3, 3}};
  EXPECT_TRUE(merge(fetched, kShardOf, 10, false, position).changes.empty());

  EXPECT_TRUE(unseen_prepares(fetched, kShardOf, event.time + 1s, 2s).empty());
  const auto unseen = unseen_prepares(fetched, kShardOf, event.time + 3s, 2s);
  ASSERT_EQ(unseen.size(), 1U);
  fetched[1].lost = unseen.at(1);
  EXPECT_EQ(merge(fetched, kShardOf, 10, false, position).changes.size(), 1U);
}

TEST(Merge, KeepsTransactionsTogetherAndKeysInOrder) {
  size_t max_ahead = 0;
  size_t divided_by_the_impatient = 0;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    ModelCluster cluster{Rng(seed)};
    ModelReader live;
    for (int step = 0; step < 300; ++step) {
      cluster.step();
      if (cluster.rng.chance(1, 2)) live.read(cluster, cluster.rng.between(1, 5));
    }
    while (!cluster.unfinished.empty())
      cluster.finish_one();
    ModelReader late;
    ModelReader impatient;
    for (ModelReader* reader : {&live, &late, &impatient}) {
      while (!reader->read(cluster, cluster.rng.between(1, 5), reader == &impatient).empty()) {
      }
      EXPECT_EQ(reader->heard, cluster.written);
      EXPECT_TRUE(parse_position(reader->cursor).value().ahead.empty());
    }
    EXPECT_EQ(live.divided + late.divided, 0U);
    max_ahead = std::max(max_ahead, late.max_ahead);
    divided_by_the_impatient += impatient.divided;
  }
  EXPECT_GT(max_ahead, 3U);
  EXPECT_GT(divided_by_the_impatient, 0U);
}

TEST(Merge, AnUnfinishedTransactionDoesNotLetCursorsGrowWithoutBound) {
  ModelCluster cluster{Rng(1)};
  const auto prepare = [&](const std::string& id) {
    const std::vector<shard::PreparedAt> prepared{{0, ++cluster.shards[0].applied},
                                                  {1, ++cluster.shards[1].applied}};
    return ModelCluster::Part{id, prepared, {}, {}};
  };
  const ModelCluster::Part stuck = prepare("stuck");
  cluster.shards[1].open.insert(stuck.prepared[1].index);
  cluster.write(0, {"0/stuck"}, stuck);
  ModelReader reader;
  for (size_t i = 0; i < 2 * kMaxAhead; ++i) {
    const ModelCluster::Part part = prepare(std::to_string(i));
    cluster.write(0, {"0/a"}, part);
    cluster.write(1, {"1/a"}, part);
    reader.read(cluster, 1000);
    EXPECT_EQ(reader.heard.contains("0/stuck"), i >= kMaxAhead) << i;
  }
  EXPECT_EQ(reader.heard, cluster.written);
  EXPECT_LE(reader.max_ahead, kMaxAhead);
}

}  // namespace
}  // namespace drumlin::feed
