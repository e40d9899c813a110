// A shard's replicas and the end of its log, for people who want to see Raft at work. It shows the
// kinds and sizes of entries, but no names and no data.
#pragma once

#include <string>

#include "api/admin/node.h"
#include "membership/local_registry.h"
#include "node/node.h"
#include "replica/replica_set.h"

namespace drumlin::node {

// The answer is JSON. kNotFound: the node has no such replica.
struct ReadShardLog {
  static constexpr rpc::Kind kKind{
      .number = 23, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = false};
  using Answer = std::string;
  uint32_t shard = 0;
  uint32_t limit = 0;
  void fields(auto& a) { a(shard, limit); }
};

class ShardLogs {
 public:
  struct Parts : LocalNode {
    const membership::LocalRegistry& registry;
    replica::ReplicaSet& replicas;
  };
  explicit ShardLogs(const Parts& parts);

  Result<schema::ShardLog> on(const api::GetShardLog& request) const;

 private:
  const Parts parts_;
};

}  // namespace drumlin::node
