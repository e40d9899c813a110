#include "node/admin/latencies.h"

#include <cmath>
#include <string>
#include <string_view>
#include <utility>

#include "api/routes.h"
#include "base/search.h"
#include "s3/protocol/operations.h"

namespace drumlin::node {
namespace {

void add_latencies(observe::Metrics& metrics, const std::string& name,
                   const std::vector<std::string_view>& operations, LatencyCounts& out) {
  // Until a frontend has registered these histograms, latency() would create them.
  if (metrics.total(name) == 0) return;
  for (const std::string_view operation : operations) {
    if (contains(kWaitingOperations, operation)) continue;
    const auto snapshot =
        metrics.latency(name, "", {{"operation", std::string(operation)}}).Collect();
    uint64_t below = 0;
    for (const auto& [seconds, cumulative] : snapshot.histogram.bucket) {
      const uint64_t bound = std::isinf(seconds)
                                 ? kUnboundedLatency
                                 : static_cast<uint64_t>(std::llround(seconds * 1e6));
      out[bound] += cumulative - std::exchange(below, cumulative);
    }
  }
}

}  // namespace

LatencyCounts latencies_so_far(observe::Metrics& metrics) {
  std::vector<std::string_view> of_s3;
  for (size_t i = 0; i < s3::kOperations; ++i)
    of_s3.push_back(s3::operation_name(static_cast<s3::Operation>(i)));
  LatencyCounts out;
  add_latencies(metrics, "drumlin_s3_request_seconds", of_s3, out);
  add_latencies(metrics, "drumlin_kv_request_seconds", api::operation_labels(), out);
  return out;
}

LatencyCounts latencies_between(const LatencyCounts& before, const LatencyCounts& after) {
  LatencyCounts out;
  uint64_t lower = 0;
  for (const auto& [bound, count] : after) {
    const auto earlier = before.find(bound);
    if (const uint64_t added = count - (earlier == before.end() ? 0 : earlier->second)) {
      out.try_emplace(lower, 0);
      out[bound] = added;
    }
    lower = bound;
  }
  return out;
}

double percentile_ms(const LatencyCounts& counts, double share) {
  double rank = 0;
  for (const auto& [bound, count] : counts)
    rank += share * static_cast<double>(count);
  double lower = 0;
  for (const auto& [bound, count] : counts) {
    if (bound == kUnboundedLatency) break;
    const double upper = static_cast<double>(bound) / 1e3;
    const auto requests = static_cast<double>(count);
    if (count > 0 && rank <= requests) return lower + (upper - lower) * rank / requests;
    rank -= requests;
    lower = upper;
  }
  return lower;
}

}  // namespace drumlin::node
