// Cluster: the nodes, shards and messages of one schedule, with the steps and faults of rig.h. No
// call may come from a fiber, except the accessors.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <vector>

#include "observe/metrics.h"
#include "placement/planner.h"
#include "sim/rigs/shards/layout.h"
#include "sim/rigs/shards/node.h"

namespace drumlin::sim::routers {

class Cluster {
 public:
  // `listener` gets each applied entry. The references must outlive the cluster. `images`: by
  // shard, or none for empty shards.
  Cluster(Environment& environment, const Layout& layout, ShardLog::Listener listener,
          std::span<const ShardLog::Image> images = {});
  ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  Environment& environment() { return environment_; }
  const Layout& layout() const { return layout_; }
  const placement::ShardTable& table() const { return table_; }
  observe::Metrics& metrics() { return metrics_; }
  Messages& messages() { return messages_; }
  ShardLog& log(uint32_t shard) { return *logs_[shard]; }
  Node& node(NodeId id) { return *nodes_[id.value() - 1]; }
  bool connected(NodeId a, NodeId b) const {
    return a == b || !(disconnected_.contains(a) || disconnected_.contains(b));
  }

  // Lets time pass, with steps in the order that the seed gives; 0: oldest first. Ends early at a
  // violation, or once `done` is true.
  void run(Duration length, uint64_t order, const std::function<bool()>& done = {});
  // Takes one step, if a message waits. `position` wraps around.
  void step(size_t position);

  void change_leader(uint32_t shard, NodeId to, size_t kept, bool stale);
  void restart(NodeId id, size_t kept);
  void reload(uint32_t shard);
  // Proposes what shard::upkeep_of() finds.
  void upkeep(uint32_t shard, const shard::FeedLimits& limits);
  void disconnect(NodeId id) { disconnected_.insert(id); }
  void reconnect(NodeId id) { disconnected_.erase(id); }
  void heal();
  // Ends the routers' own fibers. Only the destructor may follow.
  void stop();

 private:
  void deliver(const Message& message);
  void expire_objects();
  void propose_own(uint32_t shard, shard::Payload payload);

  Environment& environment_;
  const Layout& layout_;
  const ShardLog::Listener listener_;
  placement::ShardTable table_;
  observe::Metrics metrics_;  // of all nodes
  Messages messages_;
  std::vector<std::unique_ptr<ShardLog>> logs_;
  std::vector<Instant> next_expiry_tick_;  // by shard
  std::vector<std::unique_ptr<Node>> nodes_;
  std::set<NodeId> disconnected_;
};

}  // namespace drumlin::sim::routers
