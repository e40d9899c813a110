// The distribution of the times of requests, from which the history takes its percentiles.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include "observe/metrics.h"
#include "rpc/kind.h"

namespace drumlin::node {

// These last as long as the client wants, which says nothing about the node's latency.
inline constexpr std::array kWaitingOperations{"Changes", "Consumers", "ListenBucketNotification"};

// Numbers of requests, by the upper bound of their time in microseconds. Only bounds with requests,
// and the bound below each of them, need to be present.
using LatencyCounts = std::map<uint64_t, uint64_t>;
inline constexpr uint64_t kUnboundedLatency = UINT64_MAX;

// All requests of both ports since the start.
LatencyCounts latencies_so_far(observe::Metrics& metrics);
// The requests that `after` has in addition.
LatencyCounts latencies_between(const LatencyCounts& before, const LatencyCounts& after);
// Interpolates between the bounds, as Prometheus does. 0 without requests.
double percentile_ms(const LatencyCounts& counts, double share);

struct Latencies {
  std::map<uint64_t, LatencyCounts> by_step;  // as TrafficSample::step; without idle ones
  void fields(auto& a) { a(by_step); }
};
struct GetLatencies {
  static constexpr rpc::Kind kKind{
      .number = 68, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = false};
  using Answer = Latencies;
};

}  // namespace drumlin::node
