// A shard's replicas and the end of its log, for people who want to see Raft at work. It shows the
// kinds and sizes of entries, but no names and no data.
#pragma once

#include <string>

#include "node/node.h"
#include "rpc/kind.h"

namespace drumlin::node {

// The answer is JSON. kNotFound: the node has no such replica.
struct ReadShardLog {
  static constexpr rpc::Kind kKind{.number = 23,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = std::string;
  uint32_t shard = 0;
  uint32_t limit = 0;
  void fields(auto& a) { a(shard, limit); }
};
void serve_shard_log(Node::Parts& parts);

// The answer to GET /v1/shards/N/log. kNotFound: no such shard. Yields.
Result<std::string> shard_log_json(Node::Parts& parts, uint32_t shard, uint32_t limit);

}  // namespace drumlin::node
