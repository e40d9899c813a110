// Workloads that replace, delete and read at random, and keep an Inventory of the bucket. No two
// workers have the same name at once, so there is one right answer to each request.
#pragma once

#include <memory>

#include "bench/client/bucket.h"
#include "bench/client/inventory.h"
#include "bench/client/workload.h"

namespace drumlin::bench {

// Bucket and inventory must outlive the workloads.
struct Churn {
  Bucket& bucket;
  Inventory& inventory;
  size_t workers;
  Payload payload;
  uint64_t seed;
};

// In percent. The rest are DELETEs.
struct Mix {
  unsigned get = 0;
  unsigned head = 0;
  unsigned put = 0;
};

// Writes each object once, and ends.
std::unique_ptr<Workload> filling(const Churn& churn);
// Changes each object once, in random order, and ends. Three of four are replaced. The others are
// deleted, and for each of them a vacant name is written: a new one, or one that was deleted.
std::unique_ptr<Workload> aging(const Churn& churn);
// Requests for random objects. A PUT replaces one, unless it has to make up for a DELETE.
// REQUIRES: at least as many objects as workers.
std::unique_ptr<Workload> mixing(const Churn& churn, Mix mix);
// Pages from random names on.
std::unique_ptr<Workload> listing(const Churn& churn);

}  // namespace drumlin::bench
