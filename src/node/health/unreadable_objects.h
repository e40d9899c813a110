// UnreadableObjects: the objects that the nodes of this cluster know they cannot read, because no
// replica, fragment or tier has their bytes. It reads no body: the scrub and clients find damage.
// A body that is damaged in its tier counts even while a restored copy can be read.
#pragma once

#include "membership/local_node.h"
#include "remote/remotes.h"
#include "replica/replica_set.h"
#include "shard/site/record.h"

namespace drumlin::node::health {

struct GetUnreadable {
  static constexpr rpc::Kind kKind{
      .number = 96, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = true};
  using Answer = shard::Unreadable;
};

class UnreadableObjects {
 public:
  struct Parts : membership::LocalNode {
    replica::ReplicaSet& replicas;
    const remote::Remotes& remotes;
  };
  explicit UnreadableObjects(const Parts& parts);

  // Of all nodes that answer. Yields.
  shard::Unreadable find() const;

 private:
  shard::Unreadable own() const;

  const Parts parts_;
};

}  // namespace drumlin::node::health
