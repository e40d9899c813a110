// Layout: the sizes of a schedule, and the names of its bucket and keys.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"

namespace drumlin::sim::routers {

// A key's number. Schedules and messages call key 0 "a".
using Key = uint32_t;
inline char letter_of(Key key) {
  return static_cast<char>('a' + key);
}

struct Layout {
  uint32_t nodes = 0;
  uint32_t shards = 0;
  uint32_t partitions = 0;
  uint32_t keys = 0;
  Duration deadline{};  // of the clients' requests
  Duration day{};       // of lifecycle rules
  bool is_namespace = false;
  std::string bucket = {};
  std::vector<std::string> names = {};  // by key: its letter and a number

  // Chooses `bucket` and `names` so that their hashes give the following placement.
  void choose_names();
  uint32_t partition_of(Key key) const { return key % partitions; }
  uint32_t shard_of(uint32_t partition) const { return shards - partitions + partition; }
  // nullopt: it is none of `names`.
  std::optional<Key> key_named(std::string_view name) const;
};

}  // namespace drumlin::sim::routers
