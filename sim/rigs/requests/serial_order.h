// Searches for an order in which requests, one at a time, have the effect that they had together.
#pragma once

#include <string>
#include <vector>

#include "sim/rigs/requests/state.h"

namespace drumlin::sim::requests {

struct Served {
  Request request;
  Answer answer = {};
};

struct Episode {
  Service::Image before;
  // The first overlaps all others, which follow each other.
  std::vector<Served> requests;
  bool disturbed = false;  // by each other or by a fault, so that they may be refused or fail
};

// Tries each order on new nodes. Returns why the closest one does not fit; empty: one fits.
std::string why_no_order_fits(Scheduler& scheduler, const routers::Layout& layout,
                              const Watched& watched, const Episode& episode, const State& after);

}  // namespace drumlin::sim::requests
