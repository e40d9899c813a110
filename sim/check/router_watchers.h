// RouterWatchers: passes what the routers of a cluster report to several checkers.
#pragma once

#include <vector>

#include "router/observer.h"

namespace drumlin::sim {

class RouterWatchers final : public router::RouterObserver {
 public:
  void add(router::RouterObserver& watch) { each_.push_back(&watch); }
  bool empty() const { return each_.empty(); }

  void cut_taken(const shard::Cut& cut, Duration age) override {
    tell(&RouterObserver::cut_taken, cut, age);
  }
  void users_served(uint64_t version, Duration waited) override {
    tell(&RouterObserver::users_served, version, waited);
  }
  void pinned(NodeId node, const std::shared_ptr<const replica::PinnedBody>& pin) override {
    tell(&RouterObserver::pinned, node, pin);
  }
  void read_too_late(NodeId node, uint32_t shard, uint64_t body) override {
    tell(&RouterObserver::read_too_late, node, shard, body);
  }

 private:
  void tell(auto event, const auto&... arguments) {
    for (router::RouterObserver* const watch : each_)
      (watch->*event)(arguments...);
  }

  std::vector<router::RouterObserver*> each_;
};

}  // namespace drumlin::sim
