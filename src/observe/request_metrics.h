// What a front counts of its requests: how many with which class of status, and how long they took,
// by operation.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "observe/metrics.h"

namespace drumlin::observe {

class RequestMetrics {
 public:
  struct Names {
    std::string total;    // of the counter, and its help
    std::string seconds;  // of the histogram
    std::string api;      // for people: "S3"
  };
  // `operations`: their names. A request is recorded under its place among them.
  RequestMetrics(Metrics& metrics, const Names& names,
                 std::span<const std::string_view> operations);

  // 101, the answer to a WebSocket, counts as 2xx. REQUIRES: status < 600.
  void record(size_t operation, int status, Duration took);

 private:
  struct Instruments {
    std::array<Counter*, 6> by_class{};  // [status / 100]
    Histogram* latency = nullptr;
  };
  std::vector<Instruments> instruments_;
};

}  // namespace drumlin::observe
