// Internal to the room.
#pragma once

#include <string>
#include <utility>
#include "base/format/archive.h"
#include "router/shard_client.h"
#include "shard/query.h"
#include "shard/site/record.h"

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

// For a field that a sender leaves out below `level`. A command's refusal would not tell, since it
// is kUnavailable while a node is down that may be of an earlier release. Linearizable. Yields.
// REQUIRES: level >= shard::kSites, whose query this is.
inline Result<bool> has_reached_level(ShardClient& shards, uint32_t shard, uint32_t level,
                                      Instant deadline) {
  const auto answer = ask_shard(shards, shard, shard::GetSite{}, deadline);
  if (answer.is(Code::kUnsupported)) return false;
  DRUMLIN_TRY(answer.status());
  DRUMLIN_ASSIGN(const auto view, decode_value<shard::SiteView>(*answer, "level of a shard"));
  return view.level >= level;
}

}  // namespace drumlin::router
