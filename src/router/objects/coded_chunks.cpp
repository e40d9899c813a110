#include "router/objects/coded_chunks.h"

#include <algorithm>

namespace drumlin::router {
namespace {

constexpr size_t kMaxLayouts = 512;
constexpr Duration kLayoutTimeout = 1s;
constexpr uint64_t kMaxValidMs = 60'000;

}  // namespace

CodedChunks::CodedChunks(Runtime& runtime, observe::Metrics& metrics, const rpc::Nodes& nodes)
    : runtime_(runtime), nodes_(nodes), reader_(runtime, metrics, nodes_) {}

Result<replica::GotLayout> CodedChunks::ask_layout(NodeId node, const replica::ChunkId& id,
                                                   Instant deadline) {
  auto got = nodes_.call(node, replica::GetLayout{id.shard, id.body},
                         std::min(deadline, after(runtime_.clock(), kLayoutTimeout)));
  if (got.ok() && !got->sound()) return Status(Code::kCorrupt, "malformed layout");
  return got;
}

bool CodedChunks::expects_copy(NodeId node, const replica::ChunkId& id, Instant deadline) {
  return ask_layout(node, id, deadline).is(Code::kNotFound);
}

Result<replica::CodedBodyPtr> CodedChunks::layout_of(const replica::ChunkId& id,
                                                     const std::vector<NodeId>& replicas,
                                                     Instant deadline) {
  const auto known = layouts_.find({id.shard, id.body});
  if (known != layouts_.end() && runtime_.clock().now() < known->second.valid_until)
    return known->second.body;
  Status failure(Code::kUnavailable, "no replica can be reached");
  for (const NodeId node : replicas) {
    if (!nodes_.connected(node)) continue;
    const Instant asked = runtime_.clock().now();
    auto got = ask_layout(node, id, deadline);
    if (!got.ok()) {
      failure = got.status();
      continue;
    }
    const auto valid_until = [](const auto& each) { return each.second.valid_until; };
    if (layouts_.size() >= kMaxLayouts)
      layouts_.erase(std::ranges::min_element(layouts_, {}, valid_until));
    auto body = std::make_shared<const replica::CodedBody>(
        replica::CodedBody{id.shard, std::move(got->layout), std::move(got->nodes), got->doubtful});
    layouts_[{id.shard, id.body}] = {
        body, asked + std::chrono::milliseconds(std::min(got->valid_ms, kMaxValidMs))};
    return body;
  }
  return failure;
}

Result<Blob> CodedChunks::read(const replica::ReadChunk& wanted, uint64_t whole,
                               const std::vector<NodeId>& replicas, Instant deadline) {
  const Result<replica::CodedBodyPtr> body = layout_of(wanted.id, replicas, deadline);
  if (!body.ok()) {
    layouts_.erase({wanted.id.shard, wanted.id.body});
    return Status(Code::kUnavailable, body.status().message());
  }
  const shard::Layout& used = (*body)->layout;
  const uint64_t chunk_bytes = used.body.chunk_bytes;
  if (wanted.first >= chunk_bytes) return Blob();
  const auto read_chunk = [&]() -> Result<Blob> {
    const uint64_t first = wanted.id.number * chunk_bytes + wanted.first;
    if ((*body)->doubtful) DRUMLIN_TRY(reader_.probe(*body, first, whole, deadline));
    return reader_.read(*body, first, std::min(wanted.count, chunk_bytes - wanted.first), deadline);
  };
  Result<Blob> bytes = read_chunk();
  if (bytes.ok()) runtime_.probe("coding.read");
  if (!bytes.ok()) layouts_.erase({wanted.id.shard, wanted.id.body});
  if (!bytes.is(Code::kCorrupt)) return bytes;
  for (const NodeId node : replicas) {
    if (!nodes_.connected(node)) continue;
    const auto now = ask_layout(node, wanted.id, deadline);
    if (now.ok() && now->current && now->layout.body == used.body &&
        now->layout.set.slots == used.set.slots)
      return bytes;
  }
  return Status(Code::kUnavailable, Reason::kTooFewFragments,
                "too few fragments of the object were found, but others may have moved, or be on a "
                "node that is down");
}

}  // namespace drumlin::router
