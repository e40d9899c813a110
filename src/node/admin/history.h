// History: the traffic of the last hour, for the console's charts. Each node keeps its own in
// memory, so a restart loses that node's part.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "api/admin/node.h"
#include "node/admin/latencies.h"
#include "node/node.h"
#include "replica/replica_set.h"

namespace drumlin::node {

struct TrafficSample {
  // kMicroseconds is the time that the kTimed requests took.
  enum Figure : uint8_t { kRequests, kErrors, kReceived, kSent, kTimed, kMicroseconds, kFigures };
  using Figures = std::array<uint64_t, kFigures>;
  uint64_t step = 0;  // since 1970, at its end
  Figures growth{};
  void fields(auto& a) { a(step, growth); }
};
struct Traffic {
  std::vector<TrafficSample> samples;
  void fields(auto& a) { a.rest(samples); }
};
struct GetTraffic {
  static constexpr rpc::Kind kKind{
      .number = 24, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = false};
  using Answer = Traffic;
};

class History {
 public:
  struct Parts : LocalNode {
    const replica::ReplicaSet& replicas;
  };
  explicit History(const Parts& parts);

  // Takes samples until `stop`.
  void run(Cancellation& stop);
  // The sums over all nodes that answer. Yields.
  schema::History on(const api::GetHistory& request) const;

 private:
  using Figures = TrafficSample::Figures;

  Figures totals() const;
  WallTime now() const;
  // The sums of this node and those of `peers` that answer, which `counted` receives. Yields.
  Latencies gather_latencies(const std::vector<NodeId>& peers, std::set<NodeId>& counted) const;

  const Parts parts_;
  Traffic own_;
  Latencies latencies_;
};

}  // namespace drumlin::node
