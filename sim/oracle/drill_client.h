// DrillClient: the client of the drills that follow a judged history. It asks only members of the
// cluster, and no checker records its requests. All calls yield.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "sim/workload/api_client.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/s3_client.h"

namespace drumlin::sim {

class DrillClient {
 public:
  DrillClient(Runtime& runtime, Rng rng, Cluster& cluster)
      : api(runtime, rng, cluster, 1, cluster.nodes()), cluster_(cluster) {}

  // Each asks a random member that runs. `name`: "bucket" or "bucket/key".
  S3Answer ask_s3(std::string_view method, const std::string& name, std::string_view body = {});
  ApiClient::Answer ask_api(std::string_view method, const std::string& target,
                            std::string_view body = {});
  // Each repeats its request until it succeeds.
  void create_bucket(const std::string& name);
  void put(const std::string& name, std::string_view body);
  std::string get_api(const std::string& target);

  bool is_healthy();
  void choose_member();
  void pause() { sleep_for(300ms); }
  void sleep_for(Duration time) { api.runtime.sleep_for(time).ignore(); }
  std::string random_bytes(size_t count);

  ApiClient api;
  std::string last_health;  // the answer that is_healthy() got

 private:
  Cluster& cluster_;
  CallRecorder unchecked_{{}, false};
};

// Runs the steps of a drill, each in a client of its own.
class DrillSteps {
 public:
  DrillSteps(World& world, Cluster& cluster, std::string name)
      : world_(world), cluster_(cluster), name_(std::move(name)) {}

  void spawn(std::function<void(DrillClient&)> step);
  bool done() const { return busy_ == 0; }
  const std::string& name() const { return name_; }
  // A violation of the checker with the drill's name, unless it `holds`.
  void require(bool holds, const std::string& what);

  std::string activity;  // what the client is doing, for the report of a drill that does not end

 private:
  World& world_;
  Cluster& cluster_;
  const std::string name_;
  size_t spawned_ = 0;
  size_t busy_ = 0;
};

}  // namespace drumlin::sim
