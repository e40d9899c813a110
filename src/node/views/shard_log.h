// A shard's replicas and the end of its log, for people who want to see Raft at work. It shows the
// kinds and sizes of entries, but no names and no data.
#pragma once

#include <string>
#include <string_view>

#include "node/node.h"

namespace drumlin::node {

// The answer to another node's kShardLog. kNotFound: this node has no such replica. Yields.
Result<std::string> answer_shard_log(Node::Parts& parts, std::string_view request);

// The answer to GET /v1/shards/N/log. kNotFound: no such shard. Yields.
Result<std::string> shard_log_json(Node::Parts& parts, uint32_t shard, uint32_t limit);

}  // namespace drumlin::node
