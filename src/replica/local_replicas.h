// LocalReplicas: what the router of a node needs of that node's replicas. ReplicaSet implements it.
// The replicas of other nodes take the same requests through rpc::Nodes (transport/wire.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replica/lock_wait_queue.h"
#include "replica/time/time_bounds.h"
#include "replica/transport/wire.h"
#include "runtime/runtime.h"
#include "shard/large/types.h"
#include "shard/txn/locks.h"

namespace drumlin::replica {

class LocalReplicas {
 public:
  virtual ~LocalReplicas() = default;

  // Whether the node takes part in the cluster yet.
  virtual bool admitted() const = 0;
  virtual DiskId disk() const { return {}; }
  virtual bool holds(uint32_t shard) const = 0;
  // As far as this node knows; 0: unknown.
  virtual NodeId leader(uint32_t shard) const = 0;
  // The term of this node's replica, if the replica answers heartbeats; else 0.
  virtual Term term(uint32_t /*shard*/) const { return {}; }
  // The last entry that this node's replica has applied; 0: it has no state.
  virtual LogIndex applied(uint32_t /*shard*/) const { return {}; }
  // The nodes that have a replica or are getting one, as far as this node knows. May be empty.
  virtual raft::Nodes holders(uint32_t /*shard*/) const { return {}; }
  // The nodes to ask about the shard: its voters, and then the other holders.
  std::vector<NodeId> with_holders(std::vector<NodeId> voters, uint32_t shard) const {
    for (const NodeId node : holders(shard)) {
      if (std::ranges::count(voters, node) == 0) voters.push_back(node);
    }
    return voters;
  }
  // The feature level of this node's replica of the shard. REQUIRES: holds(shard).
  virtual uint32_t shard_level(uint32_t shard) const = 0;
  // Its role. REQUIRES: holds(shard).
  virtual shard::ShardSite site(uint32_t /*shard*/) const { return {}; }
  // The highest feature level that a node serves; nullopt: it has not said so yet.
  virtual std::optional<uint32_t> level_of(NodeId node) const = 0;
  // As ClusterTime::now(). Any reactor may call it, with its own clock.
  virtual WallTime cluster_time(const Clock& clock) const = 0;
  // As ClusterTime::range(). Any reactor may call it too.
  virtual TimeRange time_range(const Clock& clock) const {
    const WallTime now = cluster_time(clock);
    return {now, now};
  }
  // As ClusterTime::reached() and without_last_step(). Any reactor may call them too.
  virtual WallTime time_reached(const Clock& clock) const { return cluster_time(clock); }
  virtual WallTime time_without_last_step(const Clock& clock) const { return cluster_time(clock); }

  // As Requests' (transport/requests.h). They yield.
  virtual Result<std::string> propose(uint32_t shard, Buffer command, Instant deadline) = 0;
  virtual Result<QueryReply> query(const QueryRequest& request, Instant deadline) = 0;
  virtual Status finish_body(uint32_t shard, const shard::LargeBody& body, Instant deadline) = 0;

  // As store::ReadCached. Any reactor may call it, with its own runtime.
  virtual Result<Blob> read_cached(Runtime& runtime, const bodies::BodyKey& body, uint64_t first,
                                   uint64_t count) = 0;

  // The transactions in the shards that this node leads, by shard.
  virtual std::vector<std::pair<uint32_t, shard::Locks::Open>> open_transactions() const = 0;
  // The requests that wait for their locks, by shard.
  virtual std::vector<std::pair<uint32_t, LockWaitQueue::Wait>> lock_waits() const = 0;
};

}  // namespace drumlin::replica
