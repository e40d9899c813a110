// BucketConfigWorkload: the only client of a bucket, which changes its configuration and objects.
// It sends one request at a time, so each has exactly one correct answer, given by BucketModel.
// Each request goes to a random node, whose cached bucket record is often stale.
//
// A request with an unknown outcome may take effect at any later time. So its key is not used
// again; a configuration change is retried until it succeeds, and that item is then left alone.
//
// Further clients meanwhile configure, delete and recreate another bucket (BucketReuse).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "sim/check/verdict.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/bucket_model.h"
#include "sim/workload/bucket_reuse.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/persistent_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class BucketConfigWorkload final : public Workload {
 public:
  BucketConfigWorkload(World& world, const Plan& plan, Cluster& cluster, Verdict& verdict);

  // Creates both buckets, and takes the plan's `curator_steps` in each.
  void start() override;
  // Reads and lists all objects.
  void read_back() override;

 private:
  using Client = PersistentClient;
  using Version = BucketModel::Version;

  void spawn(uint32_t number, std::function<void(Client&)> body);
  void open(Client& client);
  void reuse_bucket(Client& client, uint32_t number);
  void step(Client& client);
  void configure(Client& client);

  // Writes. False: the outcome is unknown or wrong.
  bool write(Client& client, const std::string& key);
  bool put(Client& client, const std::string& key);
  bool upload(Client& client, const std::string& key);
  bool copy_onto_itself(Client& client, const std::string& key);
  bool remove(Client& client, const std::string& key);
  bool remove_version(Client& client, const std::string& key);
  bool change_tags(Client& client, const std::string& key);
  bool added(const std::string& key, Version version, const S3Answer& answer);

  // Reads. False: no answer. `place`: 0 for the latest version.
  bool read(Client& client, const std::string& key, size_t place);
  void read_anonymously(Client& client, const std::string& key);
  bool list(Client& client);

  bool is_present(const std::string& key) const;
  Version new_version(Client& client) const;
  std::string default_encryption() const;
  // Whether the answer has this status. Any other definite answer is a violation.
  bool answered(const S3Answer& answer, int status, const std::string& request);
  void compare(const std::string& what, const std::string& got, const std::string& expected);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Verdict& verdict_;
  CallRecorder unchecked_;  // never checked: the model has no configuration
  CatalogueHistory catalogue_;
  BucketReuse reuse_;
  uint32_t reuse_steps_ = 0;
  uint32_t tenants_ = 0;        // clients of reuse_ that are running
  uint32_t first_writers_ = 0;  // that are running
  Instant asked_{};             // when the last step began
  BucketModel model_;
  std::map<std::string, BucketModel::Versions> keys_;  // by path
  std::set<BucketModel::Item> frozen_;
  uint32_t key_number_ = 0;  // of the key that steps write
};

}  // namespace drumlin::sim
