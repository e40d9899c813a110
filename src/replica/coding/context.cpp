#include "replica/coding/context.h"

#include "replica/read_state.h"

namespace drumlin::replica {
namespace {

constexpr Duration kCodingRequestTimeout = 10s;

}  // namespace

std::vector<uint64_t> all_nodes(const Services& services) {
  std::vector<uint64_t> out;
  const wal::Superblock& known = services.superblock.get();
  for (const NodeId node : services.cluster.coding().nodes) {
    // Once the registry names disks, `nodes` lacks such a node already.
    const bool awaits_new_disk = known.retired.contains(node) && !known.peers.contains(node);
    if (!awaits_new_disk) out.push_back(node.value());
  }
  return out;
}

Instant CodingContext::deadline() const {
  return now() + kCodingRequestTimeout;
}

bool CodingContext::leads() const {
  const raft::Raft& core = group.core();
  return !parts.stop.cancelled() && core.role() == raft::Role::kLeader && core.term() == term_ &&
         group.life().sound();
}

Status CodingContext::refresh() {
  const LogIndex applied = group.applied();
  if (applied != refreshed_at_) {
    DRUMLIN_ASSIGN(stripes, read_state(parts.services, group, shard::read_stripes));
    refreshed_at_ = applied;
  }
  return leads() ? Status() : not_leader({});
}

Result<uint64_t> CodingContext::propose(shard::Payload command) {
  if (!leads()) return not_leader({});
  DRUMLIN_ASSIGN(const std::string answer,
                 group.propose(shard::encode(shard::command_of(std::move(command))), deadline()));
  DRUMLIN_ASSIGN(const shard::Reply reply, shard::decode_reply(answer));
  DRUMLIN_TRY(refresh());
  if (reply.code != Code::kOk) return Status(Code::kAborted, "the stripe sets have changed");
  return reply.version;
}

Result<CodedBodyPtr> CodingContext::coded_body(uint64_t number) {
  const auto read = [&](const kv::View& view, const shard::Keys& keys) {
    return shard::layout_of(view, keys, number);
  };
  DRUMLIN_ASSIGN(auto layout, read_state(parts.services, group, read));
  if (!leads()) return not_leader({});
  if (!layout) return CodedBodyPtr();
  return std::make_shared<const CodedBody>(
      CodedBody{shard(), std::move(*layout), all_nodes(parts.services)});
}

Status CodingContext::throttle(uint64_t bytes) {
  Services& services = parts.services;
  DRUMLIN_TRY(services.coding_rate.pass(runtime(), bytes, services.options.coding_bytes_per_s,
                                        &parts.stop));
  return leads() ? Status() : not_leader({});
}

Status CodingContext::store_cell(const CodedBody& body, uint32_t slot, const shard::Assignment& to,
                                 uint32_t stripe, uint32_t crc, const Blob& bytes) {
  StoreCell cell{body.fragment(slot, to), body.layout.body.chunk_bytes, stripe, crc};
  const std::vector<shard::Slot>& slots = body.layout.set.slots;
  for (uint32_t other = 0; other < slots.size(); ++other) {
    for (const shard::Assignment& each : {slots[other].holder, slots[other].successor}) {
      if (other != slot && each.node == to.node)
        cell.siblings.push_back(body.fragment(other, each).name);
    }
  }
  cell.bytes = bytes;
  return parts.services.nodes.call(NodeId(to.node), std::move(cell), deadline());
}

Status CodingContext::finish_fragment(const CodedBody& body, uint32_t slot,
                                      const shard::Assignment& to) {
  const coding::Geometry geometry = body.geometry();
  const uint32_t column = body.layout.set.column_of(body.layout.body.number, slot);
  FinishFragment request{
      body.fragment(slot, to), geometry.fragment_bytes(), geometry.chunk_bytes, {}};
  for (uint32_t stripe = 0; stripe < geometry.stripes(); ++stripe)
    request.crcs.push_back(body.crc_of(stripe, column));
  return parts.services.nodes.call(NodeId(to.node), request, deadline());
}

}  // namespace drumlin::replica
