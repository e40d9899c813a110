// Catalogue: the buckets of a cluster that is being salvaged. A bucket has a record in shard 0 and
// a row in each of its partitions, so either can be rebuilt from the other.
#pragma once

#include <map>
#include <set>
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

  // Collects what the shards in the store show of their buckets. Call it first. Blocks.
  Status add_partitions(const OldStores::Store& store);
  // The same for the entries of a log, which may be in no store yet.
  Status add_log(const ShardLog& log);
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
  void add_objects(uint32_t shard, const RecoveredState& state);
  uint32_t partition_in(const std::string& bucket, uint32_t shard) const;
  bool may_have_lost_row(const std::string& bucket, uint32_t partition) const;
  bool finds_keys(const std::string& bucket, uint64_t incarnation, uint32_t partitions) const;
  uint32_t likely_partitions(const std::string& bucket, const Partitions& partitions) const;
  void take_settings(shard::BucketRecord& record, const shard::BucketRow& row) const;
  shard::BucketRecord record_of(const std::string& bucket, const Partitions& partitions) const;
  Status add_records(ShardRows& rows, std::vector<std::string>& notes) const;

  const uint32_t shards_;
  std::map<std::string, Partitions> partitions_;
  std::multimap<uint32_t, std::vector<Gap>> gaps_;  // by shard, of each store that has it
  // By incarnation and shard: a few keys of objects.
  std::map<uint64_t, std::map<uint32_t, std::set<std::string>>> sample_keys_;
  std::set<uint64_t> locked_;  // the incarnations that have a version with an object lock
  std::map<std::string, shard::BucketRecord> records_;
  bool complete_ = false;
};

}  // namespace drumlin::salvage
