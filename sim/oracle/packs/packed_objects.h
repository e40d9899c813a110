// PackedObjects: small objects in one shard, which the client of a drill stores and has packed.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sim/oracle/drill_client.h"

namespace drumlin::sim {

class PackedObjects {
 public:
  // The references must outlive it. `steps` gets the violations.
  PackedObjects(const Plan& plan, Cluster& cluster, DrillSteps& steps, std::string bucket)
      : plan_(plan), cluster_(cluster), steps_(steps), bucket_(std::move(bucket)) {}

  // Turns packing off, and stores enough objects for about `packs` packs.
  void store(DrillClient& client, uint32_t packs);
  // The same, but packing stays as it is. REQUIRES: store() was called.
  void add(DrillClient& client, uint32_t packs);
  // Turns packing on with `now`, and waits for the end of that. No object may then be unpacked.
  // False, as of the next: small data drives of the plan are full, so packing has to wait.
  bool pack(DrillClient& client);
  // Waits until no shard works on an operator's request.
  bool await_requests(DrillClient& client);
  void remove(DrillClient& client, const std::string& name);
  void remove_all(DrillClient& client);

  // A name in the shard that has not been returned before: "bucket/key".
  std::string new_name();
  uint32_t shard() const { return shard_; }
  // By name.
  const std::map<std::string, std::string>& objects() const { return objects_; }
  // By pack of the shard: the names of its members, also those of other buckets. Waits until the
  // rows are known.
  std::map<uint64_t, std::set<std::string>> members(DrillClient& client);

 private:
  void choose_shard(DrillClient& client);
  void change_packing(DrillClient& client, const std::string& query);

  const Plan& plan_;
  Cluster& cluster_;
  DrillSteps& steps_;
  const std::string bucket_;
  uint32_t partitions_ = 0;
  uint32_t shard_ = 0;
  uint32_t next_key_ = 0;
  std::map<std::string, std::string> objects_;
};

}  // namespace drumlin::sim
