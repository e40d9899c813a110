#include "node/admin/history.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "schema/schema.h"

namespace drumlin::node {
namespace {

constexpr Duration kHistoryStep = 10s;
constexpr Duration kTrafficTimeout = 2s;
constexpr uint64_t kHistorySteps = 1h / kHistoryStep;

uint64_t step_at(WallTime time) {
  return static_cast<uint64_t>(time.time_since_epoch() / kHistoryStep);
}

}  // namespace

History::History(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<GetTraffic>([this](const GetTraffic&) { return own_; });
  parts.nodes.serve<GetLatencies>([this](const GetLatencies&) { return latencies_; });
}

WallTime History::now() const {
  return parts_.replicas.clocks()->now().time;
}

History::Figures History::totals() const {
  const observe::Metrics& metrics = parts_.observer.metrics;
  const auto of_both = [&](const std::string& name,
                           const std::pair<std::string, std::string>& label) {
    const auto of = [&](std::string_view api) {
      return metrics.total(fmt::format("drumlin_{}_{}", api, name), label);
    };
    return of("s3") + of("kv");
  };
  const auto of_timed = [&](const std::string& name) {
    double sum = of_both(name, {});
    for (const char* const operation : kWaitingOperations)
      sum -= of_both(name, {"operation", operation});
    return std::max(sum, 0.0);
  };
  return {static_cast<uint64_t>(of_both("requests_total", {})),
          static_cast<uint64_t>(of_both("requests_total", {"class", "5xx"})),
          static_cast<uint64_t>(metrics.total("drumlin_http_received_bytes_total")),
          static_cast<uint64_t>(metrics.total("drumlin_http_sent_bytes_total")),
          static_cast<uint64_t>(of_timed("requests_total")),
          static_cast<uint64_t>(of_timed("request_seconds") * 1e6)};
}

// Samples end at multiples of the step in cluster time, so those of all nodes can be added.
void History::run(Cancellation& stop) {
  Figures before{};
  LatencyCounts timed_before;
  for (;;) {
    const uint64_t step = step_at(now() + kHistoryStep / 10) + 1;
    const Duration left = kHistoryStep * static_cast<int64_t>(step) - now().time_since_epoch();
    if (!parts_.runtime.sleep_for(left, &stop).ok()) return;
    const Figures after = totals();
    TrafficSample& sample = own_.samples.emplace_back(TrafficSample{step});
    // Rounding can make a sum smaller than it was.
    for (size_t i = 0; i < after.size(); ++i)
      sample.growth.at(i) = after.at(i) - std::min(before.at(i), after.at(i));
    before = after;
    if (own_.samples.size() > kHistorySteps) own_.samples.erase(own_.samples.begin());
    LatencyCounts timed = latencies_so_far(parts_.observer.metrics);
    for (const auto& [bound, count] : latencies_between(timed_before, timed))
      latencies_.by_step[step][bound] += count;
    timed_before = std::move(timed);
    if (latencies_.by_step.size() > kHistorySteps)
      latencies_.by_step.erase(latencies_.by_step.begin());
  }
}

Latencies History::gather_latencies(const std::vector<NodeId>& peers,
                                    std::set<NodeId>& counted) const {
  auto answers =
      parts_.nodes.call_all(peers, GetLatencies{}, after(parts_.runtime.clock(), kTrafficTimeout));
  answers.emplace(parts_.nodes.self(), latencies_);
  Latencies out;
  for (const auto& [node, latencies] : answers) {
    if (!latencies.ok()) continue;
    counted.insert(node);
    for (const auto& [step, counts] : latencies->by_step) {
      for (const auto& [bound, count] : counts)
        out.by_step[step][bound] += count;
    }
  }
  return out;
}

schema::History History::on(const api::GetHistory& /*request*/) const {
  auto answers = parts_.nodes.call_all(parts_.nodes.connected_peers(), GetTraffic{},
                                       after(parts_.runtime.clock(), kTrafficTimeout));
  answers.emplace(parts_.nodes.self(), own_);
  schema::History out{kHistoryStep / 1s};
  std::vector<NodeId> peers;
  std::map<uint64_t, Figures> sums;
  for (const auto& [node, traffic] : answers) {
    if (!traffic.ok()) continue;
    out.nodes.insert(node);
    if (node != parts_.nodes.self()) peers.push_back(node);
    for (const auto& [step, growth] : traffic->samples)
      std::ranges::transform(sums[step], growth, sums[step].begin(), std::plus());
  }
  Latencies latencies = gather_latencies(peers, out.p99_nodes);
  const uint64_t last = step_at(now());
  for (const auto& [step, sum] : sums) {
    if (step + kHistorySteps <= last || step > last) continue;
    const auto rate = [](uint64_t n) { return static_cast<double>(n) / to_seconds(kHistoryStep); };
    const auto requests = static_cast<double>(std::max<uint64_t>(sum[TrafficSample::kTimed], 1));
    out.samples.push_back(
        {.time = step * (kHistoryStep / 1s),
         .requests_per_s = rate(sum[TrafficSample::kRequests]),
         .errors_per_s = rate(sum[TrafficSample::kErrors]),
         .received_bytes_per_s = rate(sum[TrafficSample::kReceived]),
         .sent_bytes_per_s = rate(sum[TrafficSample::kSent]),
         .mean_latency_ms = static_cast<double>(sum[TrafficSample::kMicroseconds]) / 1e3 / requests,
         .p99_latency_ms = percentile_ms(latencies.by_step[step], 0.99)});
  }
  return out;
}

}  // namespace drumlin::node
