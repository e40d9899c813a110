// A client that retries on other nodes until a request has had an effect. Internal to sim/workload.
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>

#include "sim/cluster/cluster.h"
#include "sim/runtime/world.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/names.h"
#include "sim/workload/s3_client.h"
#include "sim/workload/tolerances.h"

namespace drumlin::sim {

class PersistentClient {
 public:
  // `number` identifies the client and selects its first node. It gives up once `stopped` is set.
  PersistentClient(World& world, Runtime& of, Cluster& cluster, CallRecorder& recorder,
                   const std::string& name, uint32_t number, const bool& stopped)
      : runtime(of),
        rng(world.stream(name)),
        s3(of, recorder, 100 + number),
        cluster_(cluster),
        stopped_(stopped),
        node_(number) {}

  // Retries on other nodes while the request had no effect, until `stopped` is set.
  template <typename Ask>
  S3Answer retry_until_answered(Ask&& ask) {
    for (;;) {
      asked_ = runtime.clock().now();
      const S3Answer answer = ask(cluster_.s3(1 + node_ % cluster_.nodes()));
      check_failure(answer);
      const bool again = worth_another_node(answer) || answer.status == 507;
      if (!again || stopped_) return answer;
      ++node_;
      (void)runtime.sleep_for(200ms);
    }
  }

  // The next request goes to a random node first.
  void choose_node() {
    if (!stays_) node_ = static_cast<uint32_t>(rng.below(cluster_.nodes()));
  }
  // From now on it leaves a node only if that fails, so dead nodes cost one timeout each.
  void stay_with_node() { stays_ = true; }
  void next_node() { ++node_; }
  // When the last attempt began.
  Instant asked() const { return asked_; }
  // Whether the answer has one of the statuses. Any other definite one is a violation of `checker`.
  bool expect(const std::string& checker, const S3Answer& answer,
              std::initializer_list<int> statuses) const;

  Runtime& runtime;
  Rng rng;
  S3Client s3;

 private:
  void check_failure(const S3Answer& answer) const;

  Cluster& cluster_;
  const bool& stopped_;
  uint32_t node_;
  bool stays_ = false;
  Instant asked_{};
};

// Whether the answer is a definite result, rather than a transient failure.
inline bool tells_something(const S3Answer& answer) {
  return answer.status != 0 && answer.status < 500 && !too_skewed(answer);
}

}  // namespace drumlin::sim
