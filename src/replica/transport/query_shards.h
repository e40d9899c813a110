// QueryShards: one query in several shards that the receiver leads, as a listing needs it. Each
// part is answered like a QueryRequest (wire.h), so most answers only confirm the sender's own
// replica. Nodes know it from feature level 29 on.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "rpc/request.h"

namespace drumlin::replica {

struct ShardAnswers {
  struct Part {
    bool answered = false;  // else the sender asks this shard by itself
    // These are as in QueryReply.
    uint64_t confirmed = 0;
    bool of_standby = false;
    std::string reply;
    std::string body;
    void fields(auto& a) { a(answered, confirmed, of_standby, reply, body); }
  };
  std::vector<Part> parts;
  // Of the receiver's replicas of QueryShards::led_by_sender; 0: it has none. They were read after
  // the query began, so they confirm the sender as leader (raft::Raft::read_index_with()).
  std::vector<uint64_t> terms;
  uint64_t disk = 0;  // the receiver's
  void fields(auto& a) { a(parts, terms, disk); }
};

struct QueryShards {
  static constexpr rpc::Kind kKind{.number = 102,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = true};
  using Answer = ShardAnswers;
  // The fields are as in QueryRequest.
  struct Part {
    uint32_t shard = 0;
    uint64_t term = 0;
    uint64_t applied = 0;
    void fields(auto& a) { a(shard, term, applied); }
  };
  std::string query;
  uint32_t timeout_ms = 0;
  uint32_t level = 0;
  uint64_t disk = 0;
  std::vector<Part> parts;
  std::vector<uint32_t> led_by_sender;  // other shards of the same listing
  void fields(auto& a) { a(query, timeout_ms, level, disk, parts, led_by_sender); }
};

}  // namespace drumlin::replica
