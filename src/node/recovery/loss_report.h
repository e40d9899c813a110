// Says what a recovery gives up, in buckets, objects and failures. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "placement/restarts.h"
#include "shard/recovery/catalogue.h"

namespace drumlin::node {

// What the remaining nodes have.
struct Remains {
  // By shard, of its best copy. Nothing: the shard has no copy left.
  std::vector<std::optional<shard::Contents>> shards;
  // The newest that any node has; nothing: none has one. Then `catalogue` has only what the
  // partitions know.
  std::optional<WallTime> catalogue_date;
  shard::Catalogue catalogue;
  shard::Differences differences;  // if shard 0 is restarted
  std::string own_key;             // if its shard is restarted, and a node has a copy
};

// By shard: the coded bodies that have too few slots on these nodes.
std::vector<uint64_t> unreadable_bodies(const placement::Nodes& remaining, const Remains& remains);

// One item for each kind of loss, in lines for people.
std::string describe_restarts(const std::vector<placement::ShardRestart>& restarts,
                              const placement::Nodes& remaining_nodes, const Remains& remains);

// "bucket photos (12 objects), namespace jobs (3 objects)".
std::string describe_objects(const std::map<std::string, uint64_t>& by_bucket);
// The same of what one shard holds.
std::string describe_contents(const shard::Contents& contents);

}  // namespace drumlin::node
