#include "router/objects/coded_chunks.h"

#include <algorithm>

namespace drumlin::router {
namespace {

constexpr size_t kMaxLayouts = 512;
constexpr Duration kLayoutTimeout = 1s;
constexpr uint64_t kMaxValidMs = 60'000;

}  // namespace

CodedChunks::CodedChunks(Runtime& runtime, observe::Metrics& metrics, NodeId self,
                         replica::LocalReplicas& local, const Peers& peers)
    : runtime_(runtime),
      nodes_{self,
             [self, &local, &peers](NodeId node, uint8_t kind, Rope request, Instant deadline) {
               if (node == self) return local.answer_coding(kind, Blob(request.joined()));
               return call_peer(peers, node, kind, std::move(request), deadline);
             },
             [self, &peers](NodeId node) {
               return node == self || is_connected(peers, node, rpc::Lane::kControl);
             }},
      reader_(runtime, metrics, nodes_) {}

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
    const auto answer = nodes_.call(node, replica::kLayout,
                                    shard::encode_value(replica::GetLayout{id.shard, id.body}),
                                    std::min(deadline, asked + kLayoutTimeout));
    auto got = answer.ok() ? replica::decode_layout(answer->view()) : answer.status();
    if (!got.ok()) {
      failure = got.status();
      continue;
    }
    const auto valid_until = [](const auto& each) { return each.second.valid_until; };
    if (layouts_.size() >= kMaxLayouts)
      layouts_.erase(std::ranges::min_element(layouts_, {}, valid_until));
    auto body = std::make_shared<const replica::CodedBody>(
        replica::CodedBody{id.shard, std::move(got->layout)});
    layouts_[{id.shard, id.body}] = {
        body, asked + std::chrono::milliseconds(std::min(got->valid_ms, kMaxValidMs))};
    return body;
  }
  return failure;
}

Result<Blob> CodedChunks::read(const replica::ReadChunk& wanted,
                               const std::vector<NodeId>& replicas, Instant deadline) {
  const auto read_chunk = [&]() -> Result<Blob> {
    DRUMLIN_ASSIGN(const replica::CodedBodyPtr body, layout_of(wanted.id, replicas, deadline));
    const uint64_t chunk_bytes = body->layout.body.chunk_bytes;
    if (wanted.first >= chunk_bytes) return Blob();
    return reader_.read(body, wanted.id.number * chunk_bytes + wanted.first,
                        std::min(wanted.count, chunk_bytes - wanted.first), deadline);
  };
  Result<Blob> bytes = read_chunk();
  if (bytes.ok()) runtime_.probe("coding.read");
  if (!bytes.ok()) layouts_.erase({wanted.id.shard, wanted.id.body});
  return bytes;
}

}  // namespace drumlin::router
