// The version, process and drives of any node of the cluster.
#pragma once

#include <string>

#include "api/admin/node.h"
#include "node/data_directory.h"
#include "node/node.h"
#include "replica/replica_set.h"

namespace drumlin::node {

// The answer is JSON.
struct DescribeNode {
  static constexpr rpc::Kind kKind{
      .number = 66, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = false};
  using Answer = std::string;
};

class NodeDetails {
 public:
  struct Parts : LocalNode {
    const Hooks& hooks;
    const DataDirectory& data;
    const replica::ReplicaSet& replicas;
  };
  explicit NodeDetails(const Parts& parts);

  Result<schema::NodeDescription> on(const api::GetNode& request) const;

 private:
  schema::NodeDescription describe() const;

  const Parts parts_;
  const Instant started_;
};

}  // namespace drumlin::node
