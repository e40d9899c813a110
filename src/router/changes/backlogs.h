// Backlogs: finds the consumers that have changes to process.
//
// Asking each partition of each bucket would keep a node with thousands of buckets busy. So this
// asks each shard, and keeps its answer until the shard applies another entry.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "router/buckets/buckets.h"

namespace drumlin::router {

class Backlogs {
 public:
  using Name = std::pair<std::string, std::string>;  // bucket and consumer

  // References must outlive it.
  Backlogs(Runtime& runtime, NodeId self, ShardClient& shards, const replica::LocalReplicas& local,
           Buckets& buckets);

  struct Declared {
    Buckets::Records records;
    std::set<Name> consumers;
    std::set<uint32_t> shards;  // with partitions of their buckets

    const shard::BucketRecord* find(std::string_view bucket) const;
  };
  // The pointer stays the same until a bucket record changes. Yields.
  Result<std::shared_ptr<const Declared>> declared(Instant deadline);

  struct Behind {
    std::set<Name> consumers;
    bool complete = true;  // all shards have answered

    bool may_include(const std::string& bucket) const;
  };
  enum class Scope : uint8_t { kCluster, kLedHere };
  // The consumers with changes that they have not acknowledged. Yields.
  Behind behind(const Declared& among, Scope scope, Instant deadline);

  // Changes whenever this node begins or ends to lead a shard, or such a shard changes its site.
  uint64_t leadership() const;

 private:
  Status refresh(uint32_t shard, Instant deadline);

  Runtime& runtime_;
  const NodeId self_;
  ShardClient& shards_;
  const replica::LocalReplicas& local_;
  Buckets& buckets_;
  std::shared_ptr<const Declared> declared_;
  std::vector<shard::BacklogPage> known_;  // by shard; all pages in one
};

}  // namespace drumlin::router
