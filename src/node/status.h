// GET /v1/status: the node and its shards as JSON.
#pragma once

#include <map>
#include <string>

#include "bodies/log/segment_values.h"
#include "node/node.h"
#include "node/recovery/replacement.h"

namespace drumlin::node {

// {"node","cluster","admitted","boot","incarnation",
//  "members":[{"id","peer","s3","api","connected"}],
//  "wal":{"durable_lsn","bytes","queued_bytes"},"conditions","ready","copies_wanted",
//  "shards":[{"shard","role","leader","term","commit","applied","durable","last","copies"}]}.
// Does not yield.
std::string status_json(const Node::Parts& parts);

// GET /v1/verify: the report of replica/repair/verifier.h.
std::string verify_json(const Node::Parts& parts);

// POST /v1/replace
std::string replaced_json(const Replaced& replaced, uint64_t unreadable_bodies);

// GET /v1/copies: number of shards by their number of complete copies. "0": no reachable node leads
// them, so the number is unknown.
std::string copies_json(const CopyCounts& copies, size_t wanted);

// GET /v1/segments
struct Migrations {
  uint32_t known_level = 0;
  size_t shards = 0;     // on this node,
  size_t below = 0;      // shards that wait for nodes of an earlier release
  uint64_t buckets = 0;  // partitions of buckets whose objects are still to be counted
  uint64_t bodies = 0;   // large ones that are still to move from segments to files
};
std::string migrations_json(const Migrations& now);
std::string segments_json(const bodies::SegmentValues::Report& report, uint64_t boot);

}  // namespace drumlin::node
