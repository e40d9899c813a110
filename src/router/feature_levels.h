// FeatureLevels: checks the feature levels (shard/features.h) of all nodes of the cluster.
#pragma once

#include <cstdint>
#include <vector>

#include "replica/local_replicas.h"
#include "rpc/nodes.h"

namespace drumlin::router {

class FeatureLevels {
 public:
  // Both must outlive it.
  FeatureLevels(const replica::LocalReplicas& local, const rpc::Nodes& nodes)
      : local_(local), nodes_(nodes) {}

  // Whether every node is known to serve `level`.
  bool all_serve(uint32_t level) const;
  // The same, but a node that is down counts if this node has a replica of each of its shards, and
  // these have reached `level`. It cannot return below that level, and holds none of them back.
  bool all_serve_or_have_reached(uint32_t level, uint32_t shards) const;
  // kUnsupported if a node is known to be below `level`. Such a node would ignore a bucket's quota,
  // or drop its consumers and indexes when it completes a change of the bucket.
  Status require(uint32_t level) const;

 private:
  std::vector<NodeId> nodes() const;

  const replica::LocalReplicas& local_;
  const rpc::Nodes& nodes_;
};

}  // namespace drumlin::router
