// Service: the nodes of the rig of routers, each with the handlers of both ports. A request is
// passed to them as bytes in memory. No call may come from a fiber.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "sim/rigs/requests/message.h"
#include "sim/rigs/shards/cluster.h"

namespace drumlin::sim::requests {

class Service {
 public:
  // All that outlasts the nodes.
  struct Image {
    Instant now{};
    std::vector<routers::ShardLog::Image> shards;
  };
  // Empty until the request has ended. A restart of its node ends it without a status.
  using Pending = std::shared_ptr<std::optional<Answer>>;

  // The references must outlive it. Without an image, the shards are empty.
  Service(Scheduler& scheduler, const routers::Layout& layout, const ScheduleListener& listener,
          const Image* image = nullptr);
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  routers::Environment& environment() { return environment_; }
  routers::Cluster& cluster() { return cluster_; }
  Image image();

  // Runs the request until it first waits.
  Pending begin(NodeId node, const Request& request);
  // Lets at most `limit` pass. False: the request has not ended.
  bool await(const Pending& pending, Duration limit);
  // Without a status if it does not end.
  Answer ask(NodeId node, const Request& request);
  // Delivers the calls that requests have left behind, such as the last steps of a transaction.
  void drain();
  void restart(NodeId node);

 private:
  struct Handlers;
  Handlers& handlers_of(NodeId node);

  routers::Environment environment_;
  routers::Cluster cluster_;
  std::vector<std::unique_ptr<Handlers>> handlers_;  // by node; made for its first request
};

}  // namespace drumlin::sim::requests
