// Metrics of the node as a whole. They are measured on request, so that an idle node spends no time
// on them.
#pragma once

#include <map>
#include <vector>

#include "api/admin/node.h"
#include "node/health/monitor.h"
#include "node/health/usage_gauges.h"
#include "node/peer_set.h"
#include "router/router.h"

namespace drumlin::node {

class Gauges {
 public:
  struct Parts : LocalNode {
    const std::string& version;
    const DataDirectory& data;
    const membership::LocalRegistry& registry;
    const replica::Services& services;
    replica::ReplicaSet& replicas;
    router::Router& router;
    const PeerSet& peers;
    const rpc::Server& peer_server;
    const health::Monitor& monitor;
    std::function<size_t()> s3_requests;
  };
  explicit Gauges(const Parts& parts);
  // Does not yield.
  void measure();
  // Yields.
  std::string on(const api::GetMetrics& request);

 private:
  void measure_health();
  void measure_peers();
  void measure_moves();
  void measure_site();

  const Parts parts_;
  UsageGauges usage_{parts_, parts_.router};
  std::map<NodeId, observe::Gauge*> connected_;
  observe::Gauge& ready_;
  observe::Gauge& leaderless_;
  observe::Gauge& short_of_copies_;
  observe::Gauge& damaged_;
  std::vector<observe::Gauge*> work_;
};

}  // namespace drumlin::node
