// Cursors, the window of latest changes, and how partitions become one stream: against a plain
// list.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>

#include "base/rng.h"
#include "feed/merge.h"
#include "feed/position.h"
#include "feed/window.h"

namespace drumlin::feed {
namespace {

TEST(Position, RoundTripsThroughText) {
  Rng rng(1);
  for (int i = 0; i < 200; ++i) {
    Position position{rng.next() >> rng.below(64), {}};
    position.delivered.resize(rng.below(20));
    for (uint64_t& known : position.delivered)
      known = rng.next() >> rng.below(64);
    const std::string text = to_text(position);
    EXPECT_EQ(
        text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"),
        std::string::npos);
    EXPECT_EQ(parse_position(text), position);
  }
}

TEST(Position, IsRefusedIfItWasChanged) {
  const std::string text = to_text({7, {1, 200, 30'000}});
  for (size_t i = 0; i < text.size(); ++i) {
    std::string other = text;
    other[i] = other[i] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(parse_position(other)) << i;
    EXPECT_FALSE(parse_position(text.substr(0, i))) << i;
  }
  EXPECT_FALSE(parse_position(""));
  EXPECT_FALSE(parse_position("no cursor"));
  EXPECT_FALSE(parse_position(text + "A"));
}

// What a partition has recorded, as it answers.
struct Partition {
  std::vector<shard::ReadFeedReply::Item> items;
  uint64_t applied = 0;

  shard::ReadFeedReply after(uint64_t known, size_t limit) const {
    shard::ReadFeedReply reply;
    reply.records = true;
    reply.through = applied;
    for (const auto& item : items) {
      if (item.index <= known) continue;
      if (reply.items.size() >= limit && reply.items.back().index != item.index) {
        reply.through = reply.items.back().index;
        reply.more = true;
        break;
      }
      reply.items.push_back(item);
    }
    return reply;
  }
};

TEST(Window, ReadersOfAnySpeedSeeEveryChangeOnceAndInOrder) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    Rng rng(seed);
    constexpr size_t kPartitions = 3;
    std::vector<Partition> partitions(kPartitions);
    std::vector<Window> windows(kPartitions);
    std::vector<std::string> written;  // keys, one for each change
    struct Reader {
      Position position{1, std::vector<uint64_t>(kPartitions, 0)};
      std::string prefix;
      std::vector<std::string> seen;
      std::map<size_t, uint64_t> last;  // index by partition
    };
    std::vector<Reader> readers(3);
    readers[2].prefix = "1";
    const auto read = [&](Reader& reader, size_t limit) {
      std::vector<PartitionChanges> fetched;
      for (size_t p = 0; p < kPartitions; ++p) {
        const uint64_t known = reader.position.delivered[p];
        fetched.push_back(windows[p].covers(known) ? windows[p].after(known, reader.prefix, limit)
                                                   : changes_in(partitions[p].after(known, limit)));
      }
      const std::vector<uint32_t> shards{0, 1, 2};
      for (const Change& change : merge(fetched, shards, limit, false, reader.position).changes) {
        const std::string& key = change.event->key;
        if (!key.starts_with(reader.prefix)) continue;  // partitions of this test do not filter
        const size_t partition = change.event->size;
        EXPECT_GE(change.index, reader.last[partition]);
        reader.last[partition] = change.index;
        reader.seen.push_back(key);
      }
    };
    for (int step = 0; step < 300; ++step) {
      const size_t p = rng.below(kPartitions);
      if (rng.chance(1, 2)) {
        Partition& partition = partitions[p];
        ++partition.applied;
        for (size_t n = rng.below(3); n > 0; --n) {
          shard::Event event;
          event.key = std::to_string(rng.below(3)) + "/" + std::to_string(written.size());
          event.size = p;  // where it is from
          event.time = WallTime(Duration(static_cast<int64_t>(rng.below(1000))));
          written.push_back(event.key);
          partition.items.push_back({partition.applied, std::move(event)});
        }
      } else if (!windows[p].begun() || rng.chance(1, 30)) {
        windows[p].begin(partitions[p].applied);
      } else {
        windows[p].add(partitions[p].after(windows[p].through(), 1 + rng.below(5)));
      }
      Reader& reader = readers[rng.below(readers.size())];
      read(reader, 1 + rng.below(4));
    }
    for (size_t p = 0; p < kPartitions; ++p) {
      while (windows[p].begun() && windows[p].through() < partitions[p].applied)
        windows[p].add(partitions[p].after(windows[p].through(), 5));
    }
    for (Reader& reader : readers) {
      for (int i = 0; i < 1000; ++i)
        read(reader, 5);
      std::vector<std::string> expected;
      std::copy_if(written.begin(), written.end(), std::back_inserter(expected),
                   [&](const std::string& key) { return key.starts_with(reader.prefix); });
      std::sort(expected.begin(), expected.end());
      std::sort(reader.seen.begin(), reader.seen.end());
      EXPECT_EQ(reader.seen, expected) << "seed " << seed;
    }
  }
}

TEST(Window, ForgetsTheOldestChangesButNeverAPartOfAnEntry) {
  Window window;
  window.begin(0);
  shard::ReadFeedReply reply;
  for (uint64_t i = 0; i < 2 * Window::kMaxChanges; ++i)
    reply.items.push_back({1 + i / 3, {}});
  reply.through = reply.items.back().index;
  window.add(reply);
  EXPECT_FALSE(window.covers(0));
  uint64_t first = reply.through;
  while (first > 0 && window.covers(first - 1))
    --first;
  const PartitionChanges fetched = window.after(first, {}, SIZE_MAX);
  EXPECT_LE(fetched.changes.size(), Window::kMaxChanges);
  EXPECT_EQ(fetched.changes.front().index, first + 1);
  EXPECT_EQ(fetched.changes[2].index, first + 1);
}

TEST(Window, BoundsTheBytesOfValues) {
  constexpr size_t kValueBytes = 2048;
  constexpr uint64_t kRoom = Window::kMaxValueBytes / kValueBytes;
  Window window;
  for (int round = 0; round < 2; ++round) {
    window.begin(0);
    shard::ReadFeedReply reply;
    for (reply.through = 0; reply.through < kRoom + 10;) {
      reply.items.push_back({++reply.through, {}});
      reply.items.back().event.value = std::string(kValueBytes, 'x');
    }
    window.add(reply);
    EXPECT_FALSE(window.covers(9));
    EXPECT_TRUE(window.covers(10));
  }
}

}  // namespace
}  // namespace drumlin::feed
