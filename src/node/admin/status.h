// StatusPage: the node and its shards as JSON, for GET /v1/status.
#pragma once

#include <string>

#include "api/admin/node.h"
#include "node/health/monitor.h"

namespace drumlin::node {

struct StatusPage : LocalNode {
  // Does not yield.
  schema::NodeStatus on(const api::GetStatus& request) const;

  const std::string& version;
  const DataDirectory& data;
  const membership::LocalRegistry& registry;
  const membership::PeerDisks& peer_disks;
  const replica::ReplicaSet& replicas;
  const Completeness& completeness;
  const health::Monitor& monitor;
};

}  // namespace drumlin::node
