// Catalogue: the buckets of a cluster that is being salvaged. A bucket has a record in shard 0 and
// a row in each of its partitions, so either can be rebuilt from the other.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "salvage/merge.h"
#include "salvage/old_stores.h"
#include "salvage/shard_rows.h"
#include "shard/types.h"

namespace drumlin::salvage {

class Catalogue {
 public:
  explicit Catalogue(uint32_t shards) : shards_(shards) {}

  // Collects the bucket rows of all shards in the store. Call it first. Blocks.
  Status add_partitions(const OldStores::Store& store);
  // Takes the records from the merged rows of shard 0. If those are not exact, it adds the records
  // that are missing, rebuilds the indexes of users, and returns notes for the operator.
  Result<std::vector<std::string>> take_records(ShardRows& rows, bool exact);
  // Whether the records are those of all buckets. Otherwise a bucket may be lost without a trace.
  bool complete() const { return complete_; }
  // Updates the bucket rows of this shard to match the bucket records.
  Status add_bucket_rows(ShardRows& rows) const;

 private:
  // The newest row of a bucket in any partition.
  struct Partitions {
    shard::BucketRow row;
    uint32_t highest = 0;  // number of a partition that has a row
  };
  uint32_t partition_in(const std::string& bucket, uint32_t shard) const;
  bool may_have_lost_row(const std::string& bucket, uint32_t partition) const;
  uint32_t likely_partitions(const std::string& bucket, uint32_t seen) const;
  shard::BucketRecord record_of(const std::string& bucket, const Partitions& partitions) const;
  Status add_records(ShardRows& rows, std::vector<std::string>& notes) const;

  const uint32_t shards_;
  std::map<std::string, Partitions> partitions_;
  std::multimap<uint32_t, std::vector<Gap>> gaps_;  // by shard, of each store that has it
  std::map<std::string, shard::BucketRecord> records_;
  bool complete_ = false;
};

}  // namespace drumlin::salvage
