// Indexes: builds new indexes over the objects that exist, and reads indexed fields out of JSON
// values (shard/indexes/types.h).
//
// Progress is stored in the partitions, and each step is a compare-and-set on it, so any node can
// build: first the one that declared the index, and after a failure the leader of the catalogue.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>
#include "router/shard_client.h"
#include "shard/indexes/types.h"

namespace drumlin::router {

// For ObjectAttributes::terms: the strings, numbers and booleans in `body` that the JSON indexes
// name.
shard::Pairs terms_in(const std::vector<shard::IndexSpec>& indexes, std::string_view body);

class Indexes {
 public:
  // References outlive it.
  Indexes(Runtime& runtime, observe::Observer observer, ShardClient& shards)
      : runtime_(runtime), observer_(observer), shards_(shards) {}

  // As store::ListIndexes. Yields.
  Result<shard::IndexList> list(const shard::BucketRecord& bucket, Instant deadline);
  // Starts a fiber that builds the indexes of the bucket, unless one runs or they are ready.
  void build(const shard::BucketRecord& bucket);
  void stop() { stopping_.cancel(); }

  // For a standby, whose partitions may get an index after its bucket's record has shown it. It
  // also covers the builders that run.
  void forget_built() {
    built_.clear();
    ++forgettings_;
  }

 private:
  Result<shard::IndexList> of_shard(const shard::BucketRecord& bucket, uint32_t shard,
                                    Instant deadline);
  Status build_all(const shard::BucketRecord& bucket);
  Status build_step(const shard::BucketRecord& bucket, uint32_t shard, shard::Index& index);
  Status read_fields(const shard::BucketRecord& bucket, uint32_t shard,
                     const shard::IndexSpec& spec, shard::BuildIndex& step, Instant deadline);

  Runtime& runtime_;
  const observe::Observer observer_;
  ShardClient& shards_;
  // By the bucket's incarnation:
  std::map<uint64_t, uint64_t> wanted_;  // while a fiber builds: the latest epoch
  std::map<uint64_t, uint64_t> built_;   // the epoch whose indexes are ready
  uint64_t forgettings_ = 0;
  Cancellation stopping_;
};

}  // namespace drumlin::router
