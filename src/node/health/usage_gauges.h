// UsageGauges: the usage and the quotas of the whole cluster as metrics. They are measured only
// while the node is scraped, and a scrape never waits long for shards that do not answer.
#pragma once

#include "node/node.h"
#include "store/store.h"

namespace drumlin::node {

class UsageGauges {
 public:
  UsageGauges(const LocalNode& self, store::Store& store);

  // Before a scrape. Yields.
  void refresh();

 private:
  void measure();

  const LocalNode self_;
  store::Store& store_;
  bool measuring_ = false;
  Instant valid_until_{};
  WaitQueue measured_;
};

}  // namespace drumlin::node
