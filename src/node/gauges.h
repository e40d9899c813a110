// Metrics of the node as a whole. They are measured on request, so that an idle node spends no time
// on them.
#pragma once

#include <map>
#include <vector>

#include "node/node.h"
#include "observe/metrics.h"

namespace drumlin::node {

class Gauges {
 public:
  // `parts` must outlive it, and have peers and replicas.
  explicit Gauges(Node::Parts& parts);
  // Does not yield.
  void measure();

 private:
  void measure_health();
  void measure_peers();
  void measure_moves();

  Node::Parts& parts_;
  std::map<NodeId, observe::Gauge*> connected_;
  observe::Gauge& ready_;
  observe::Gauge& leaderless_;
  observe::Gauge& short_of_copies_;
  observe::Gauge& damaged_;
  std::vector<observe::Gauge*> work_;
};

}  // namespace drumlin::node
