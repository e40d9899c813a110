// Node: one node between two restarts: the real router, and what it takes for its replicas and its
// peers. As the leader of a shard it does what replica::Group does around Raft, with the real lock
// queue and write pause.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "observe/log.h"
#include "replica/local_replicas.h"
#include "replica/write_pause.h"
#include "router/router.h"
#include "rpc/channel.h"
#include "rpc/nodes.h"
#include "sim/rigs/shards/shard_log.h"

namespace drumlin::sim::routers {

class Cluster;

class Node final : public replica::LocalReplicas {
 public:
  Node(Cluster& cluster, NodeId id, uint64_t boot);
  // Ends the node's fibers wherever they are. Not from a fiber.
  ~Node() override;

  uint64_t boot() const { return boot_; }
  Runtime& runtime() { return runtime_; }
  observe::Log& log() { return log_; }
  router::Router& router() { return *router_; }

  // A request has arrived.
  void serve(const CallPtr& call);
  // This node leads the shard, which has applied an entry.
  void entry_applied(const AppliedEntry& entry);
  // The shard's state was replaced.
  void reloaded(uint32_t shard) { replicas_[shard].lock_waits.unlocked(); }
  // Another node leads the shard. With `stale`, this node has not noticed: until the next call it
  // uses that state for whatever needs no majority.
  void depose(uint32_t shard, std::optional<ShardLog::Frozen> stale);
  bool is_stale(uint32_t shard) const { return replicas_[shard].stale.has_value(); }

  bool admitted() const override { return true; }
  bool holds(uint32_t /*shard*/) const override { return true; }
  NodeId leader(uint32_t shard) const override;
  uint32_t shard_level(uint32_t shard) const override;
  std::optional<uint32_t> level_of(NodeId /*node*/) const override { return shard::kNewestLevel; }
  WallTime cluster_time(const Clock& clock) const override { return clock.wall(); }
  Result<std::string> propose(uint32_t shard, Buffer command, Instant deadline) override;
  Result<replica::QueryReply> query(const replica::QueryRequest& request,
                                    Instant deadline) override;
  std::vector<std::pair<uint32_t, shard::Locks::Open>> open_transactions() const override;
  std::vector<std::pair<uint32_t, replica::LockWaitQueue::Wait>> lock_waits() const override;
  // The rig has no large bodies: these fail.
  Status finish_body(uint32_t shard, const shard::LargeBody& body, Instant deadline) override;
  Result<Blob> read_cached(Runtime& runtime, const bodies::BodyKey& body, uint64_t first,
                           uint64_t count) override;

 private:
  class PeerChannel;
  struct Replica {
    Replica(Runtime& runtime, observe::Histogram& waited, const ShardLog& log);
    replica::LockWaitQueue lock_waits;
    replica::WritePause pause;
    std::set<NodeId> to_tell;  // of the next event
    std::optional<ShardLog::Frozen> stale;
  };

  Result<std::string> send_command(NodeId to, uint32_t shard, std::string_view command,
                                   Instant deadline);
  Result<replica::QueryReply> send_query(NodeId to, replica::QueryRequest request,
                                         Instant deadline);
  Result<replica::QueryReply> send(const CallPtr& call, Instant deadline);

  bool leads(uint32_t shard) const;
  Status not_leader(uint32_t shard) const;
  Result<replica::QueryReply> serve_command(const CallPtr& call, Instant deadline);
  Result<std::string> append(const CallPtr& call, Instant deadline);
  Result<replica::QueryReply> serve_query(const CallPtr& call, Instant deadline);
  void tell_of_events(uint32_t shard);

  Cluster& cluster_;
  const NodeId id_;
  const uint64_t boot_;
  NodeRuntime runtime_;
  observe::Log log_;
  observe::Histogram lock_wait_times_{{}};
  std::deque<Replica> replicas_;  // by shard
  std::vector<CallPtr> serving_;
  std::vector<std::unique_ptr<PeerChannel>> peers_;
  rpc::Nodes nodes_{runtime_, id_};
  std::unique_ptr<router::Router> router_;
};

}  // namespace drumlin::sim::routers
