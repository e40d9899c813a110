#include "node/health/node_view.h"

#include <boost/json.hpp>

#include "base/codec.h"

namespace drumlin::node::health {

// A later release may append fields, to requests and to views.
std::string ViewRequest::encode() const {
  std::string bytes;
  Writer out(bytes);
  out.u64(without.value());
  out.u8(details ? 1 : 0);
  return bytes;
}

ViewRequest ViewRequest::decode(std::string_view bytes) {
  Reader in(bytes);
  return {NodeId(in.u64()), in.u8() != 0};
}

std::string NodeView::encode() const {
  std::string bytes;
  Writer out(bytes);
  out.bytes(version);
  out.bytes(boost::json::serialize(to_json(conditions)));
  out.u8(fetches_bodies ? 1 : 0);
  out.u8(refuses_entries ? 1 : 0);
  out.u32(static_cast<uint32_t>(led.size()));
  for (const LedShard& shard : led) {
    out.u32(shard.number);
    out.u64(shard.term.value());
    out.bytes(shard.members.encode());
    out.u32(static_cast<uint32_t>(shard.complete.size()));
    for (const NodeId node : shard.complete)
      out.u64(node.value());
  }
  out.u64(coding_shards);
  out.u64(unreadable_without);
  out.bytes(details);
  out.u8(short_for_bodies ? 1 : 0);
  out.u8(stopping ? 1 : 0);
  return bytes;
}

Result<NodeView> NodeView::decode(std::string_view bytes) {
  Reader in(bytes);
  NodeView out;
  out.version = in.bytes();
  boost::json::error_code error;  // leaves null, which is no list
  DRUMLIN_ASSIGN(out.conditions, conditions_from_json(boost::json::parse(in.bytes(), error)));
  out.fetches_bodies = in.u8() != 0;
  out.refuses_entries = in.u8() != 0;
  for (uint32_t shards = in.u32(); shards > 0 && in.ok(); --shards) {
    LedShard& shard = out.led.emplace_back();
    shard.number = in.u32();
    shard.term = Term(in.u64());
    DRUMLIN_ASSIGN(shard.members, raft::Membership::decode(in.bytes()));
    for (uint32_t nodes = in.u32(); nodes > 0 && in.ok(); --nodes)
      shard.complete.emplace(in.u64());
  }
  out.coding_shards = in.u64();
  out.unreadable_without = in.u64();
  out.details = in.bytes();
  out.short_for_bodies = in.u8() != 0;
  out.stopping = in.u8() != 0;
  if (!in.ok()) return Status(Code::kCorrupt, "malformed view of a node's health");
  return out;
}

}  // namespace drumlin::node::health
