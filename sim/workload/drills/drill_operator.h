// DrillOperator: the requests, restarts and checks that all drills share. All calls yield. After a
// violation a call does not return, so a drill need not test results.
#pragma once

#include <boost/json/value.hpp>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/s3_client.h"

namespace drumlin::sim {

inline bool has_text(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

class DrillOperator {
 public:
  DrillOperator(World& its_world, const Plan& its_plan, Cluster& its_cluster, Runtime& its_runtime,
                std::vector<uint32_t> present);

  // One attempt each, with `keys`. The answer is also kept in `last`.
  const S3Answer& api(uint32_t node, std::string_view method, const std::string& target,
                      std::string_view body = {});
  const S3Answer& s3(uint32_t node, std::string_view method, const std::string& target,
                     std::string_view body = {}, const http::Headers& headers = {});
  // A GET without credentials.
  const S3Answer& probe_s3(uint32_t node, const std::string& target);
  // As api() and s3(), but the answer must have the status. A 5xx or no answer is retried, because
  // a leader may change at any time.
  void expect_api(int status, uint32_t node, std::string_view method, const std::string& target,
                  std::string_view body = {});
  void expect_s3(int status, uint32_t node, std::string_view method, const std::string& target,
                 std::string_view body = {}, const http::Headers& headers = {});
  // The body of an answer that must be 200.
  boost::json::value json(uint32_t node, std::string_view method, const std::string& target);

  // Whether each shard in which the node votes keeps a majority without it and without `absent`.
  bool is_dispensable(uint32_t node, uint32_t absent = 0) const;
  // The cause and the advice of the node's health condition `id`. Empty: it is not reported.
  std::string condition(uint32_t node, std::string_view id);
  // Stops the node in order, and waits until it has started with its present settings.
  void restart(uint32_t node);
  // The two halves of that.
  void stop(uint32_t node);
  void start(uint32_t node);

  // `otherwise` describes the violation. The last request and its answer are added.
  void require(bool holds, std::string_view otherwise);
  void await(const std::function<bool()>& holds, std::string_view otherwise,
             Duration timeout = 20s);
  void pause(Duration time) { runtime.sleep_for(time).ignore(); }

  World& world;
  const Plan& plan;
  Cluster& cluster;
  Runtime& runtime;
  const std::vector<uint32_t> nodes;  // that run, and were not removed
  Rng rng;
  auth::Credentials keys;
  S3Answer last;

 private:
  void expect(int status, const std::function<int()>& request);
  [[noreturn]] void fail(Class kind, std::string_view what);

  CallRecorder unchecked_{{}, false};
  std::string request_;  // the last one
};

// The drills, each in the file of its name.
void audit_drill(DrillOperator& client);
void services_drill(DrillOperator& client);
void commands_drill(DrillOperator& client);
void quotas_drill(DrillOperator& client);
void refusals_drill(DrillOperator& client);
void secrets_drill(DrillOperator& client);
void ports_drill(DrillOperator& client);
void timers_drill(DrillOperator& client);

}  // namespace drumlin::sim
