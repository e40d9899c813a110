// UsageGauges: the usage and the quotas of the whole cluster as metrics. They are measured only
// while the node is scraped, and a scrape never waits long for shards that do not answer.
#pragma once

#include "node/node.h"

namespace drumlin::node {

class UsageGauges {
 public:
  // `parts` must outlive it.
  explicit UsageGauges(Node::Parts& parts);

  // Before a scrape. Yields.
  void refresh();

 private:
  void measure();

  Node::Parts& parts_;
  bool measuring_ = false;
  Instant valid_until_{};
  WaitQueue measured_;
};

}  // namespace drumlin::node
