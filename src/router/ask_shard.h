// Internal to the room.
#pragma once

#include <string>
#include <utility>
#include "router/shard_client.h"
#include "shard/query.h"

namespace drumlin::router {

// The encoded answer of a shard to a query without bodies.
inline Result<std::string> ask_shard(ShardClient& shards, uint32_t shard, const shard::Query& query,
                                     Instant deadline, CallSite site = CallSite::here()) {
  replica::QueryRequest request;
  request.shard = shard;
  request.query = shard::encode_query(query);
  DRUMLIN_ASSIGN(auto answer, shards.read(std::move(request), deadline, site));
  return std::move(answer.reply);
}

}  // namespace drumlin::router
