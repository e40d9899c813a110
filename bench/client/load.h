// Load: a closed loop of workers, each with one request under way, on one thread. A worker sends its
// requests to the endpoints in turn, over one kept connection to each. Every answer is checked:
// status, length and body. What is wrong is counted by kind and is not in the histogram.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/status.h"
#include "bench/client/histogram.h"
#include "bench/client/request.h"
#include "bench/client/system.h"
#include "bench/client/workload.h"

namespace drumlin::bench {

struct LoadOptions {
  std::vector<Address> endpoints;
  bool tls = false;
  size_t workers = 1;
  // Either a time, of which answers of the warm-up do not count (it begins after the handshakes of
  // TLS), ...
  Duration warm_up{};
  Duration measured{};
  // ... or until the workload ends, or has an error. A request that is told to slow down is sent
  // again.
  bool each_once = false;
  Duration patience = 30s;   // for one answer
  Duration afterwards = 5s;  // for the requests that are under way at the end
  // Requests begin at this rate, and latencies at the time at which they were due, so that a server that stands
  // still is felt by all that should have been asked meanwhile. 0: each when the one before is answered.
  double per_second = 0;
  std::vector<int> server_pids;
  std::function<void(uint64_t answers)> on_progress;  // each_once: every ten seconds, if set
};

struct LoadResult {
  Histogram latency;
  uint64_t answers = 0;              // good ones
  uint64_t bytes = 0;                // of bodies, both directions, of good answers
  std::vector<uint64_t> answers_of;  // each worker: the good ones
  std::map<std::string, uint64_t> errors;
  Duration took{};
  uint64_t client_cpu_ns = 0;
  uint64_t server_cpu_ns = 0;

  uint64_t error_count() const;
};

// Errors: no endpoint can be reached at the start, a server process is gone.
Result<LoadResult> run_load(const LoadOptions& options, Workload& workload);
// Of requests that are made ahead: each once, or walked by each worker from a place of its own.
Result<LoadResult> run_load(const LoadOptions& options, const std::vector<Prepared>& requests);

// For what must be done before the measurement of `options`.
LoadOptions preparing(const LoadOptions& options);
// An error if it had any, but for those that begin with `tolerated`.
Status preparation_status(const Result<LoadResult>& result, std::string_view tolerated = {});

}  // namespace drumlin::bench
