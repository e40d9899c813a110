// The short cut: where the logs of all shards ended at one instant. It waits neither for the logs
// nor for transactions, and involves no clock.
//
//   1. Each node pauses proposals in the shards that it leads, and returns the ends of their logs.
//   2. When all have answered, each ends its pauses. A leader confirms its end if it has appended
//      nothing in between, a majority still follows it in the same term, and the entry is applied.
//
// The instant lies between the two rounds. A pause only makes success likely: if one expires, an
// entry is appended, and the cut fails. shard/site/cut.h says which transactions belong to a cut.
#pragma once

#include <map>
#include <vector>

#include "replica/cut/cut_participant.h"
#include "replica/local_replicas.h"
#include "router/observer.h"
#include "rpc/nodes.h"

namespace drumlin::router {

// Of each shard the end that the leader of the latest term has reported, by node. A shard that no
// node has reported is left out.
std::map<NodeId, std::vector<replica::LogEnd>> newest_ends(
    const std::map<NodeId, replica::LogEnds>& reported);

class ShortCuts {
 public:
  // All references must outlive it.
  ShortCuts(Runtime& runtime, observe::Metrics& metrics, const rpc::Nodes& nodes,
            const replica::LocalReplicas& local, uint32_t shards, RouterObserver* watch);

  // Tries until the deadline. Yields. kUnavailable. REQUIRES: all nodes serve shard::kSites.
  Result<shard::Cut> take(Instant deadline, Cancellation* stop = nullptr);
  // What the leaders have applied, each at another moment. Shards without an answer are left out.
  std::map<uint32_t, shard::ShardPosition> survey(Instant deadline) const;

 private:
  Result<shard::Cut> attempt(Instant deadline);
  std::vector<NodeId> reachable() const;

  Runtime& runtime_;
  const rpc::Nodes& nodes_;
  const replica::LocalReplicas& local_;
  const uint32_t shards_;
  RouterObserver* const watch_;  // may be null
  Duration pause_;
  observe::Counter& taken_;
  observe::Counter& failed_;
};

}  // namespace drumlin::router
