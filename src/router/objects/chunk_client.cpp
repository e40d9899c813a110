#include "router/objects/chunk_client.h"

#include <algorithm>
#include <optional>

#include "router/objects/coded_chunks.h"
#include "runtime/spans.h"
#include "shard/shard.h"

namespace drumlin::router {
namespace {

constexpr Duration kPause = 50ms;
constexpr Duration kPauseForHolders = 250ms;
constexpr Duration kLostAfter = 1s;  // if all replicas lack a chunk for so long
constexpr Duration kReadTime = 3s;   // timeout of one node

// A node that the shard has left keeps its copy until the voters have the body (copies/strays.h).
// Its bytes are not served, as only a voter can verify them. Returns `lost` if no node has one.
Status unless_stray(const rpc::Nodes& nodes, const std::vector<NodeId>& asked,
                    const replica::ReadChunk& wanted, const Status& lost, Instant deadline) {
  std::vector<NodeId> others = nodes.peers();
  others.push_back(nodes.self());
  std::erase_if(others, [&](NodeId node) { return std::ranges::count(asked, node) > 0; });
  if (others.empty()) return lost;
  for (const auto& [node, answer] : nodes.call_all(others, wanted, deadline)) {
    if (answer.is(Code::kFailedPrecondition) || answer.is(Code::kCorrupt)) continue;
    return {Code::kUnavailable, "no replica has the object's bytes intact, but node " +
                                    node.to_string() + " may have a copy"};
  }
  return lost;
}

}  // namespace

ChunkClient::ChunkClient(Runtime& runtime, observe::Metrics& metrics,
                         const std::vector<std::vector<NodeId>>& replicas_of,
                         replica::LocalReplicas& local, const rpc::Nodes& nodes)
    : runtime_(runtime),
      replicas_of_(replicas_of),
      local_(local),
      nodes_(nodes),
      writer_(runtime),
      coded_(std::make_unique<CodedChunks>(runtime, metrics, nodes)) {}

ChunkClient::~ChunkClient() = default;

Status ChunkClient::store(const std::shared_ptr<QuorumWriter::Body>& body, NodeId leader,
                          const replica::StoreChunk& chunk, Instant deadline) {
  const ScopedSpan span(runtime_, "store chunk");
  const auto send = [this, chunk](NodeId node, Instant until) {
    if (!nodes_.connected(node, rpc::Lane::kBulk))
      return Status(Code::kUnavailable, "no connection");
    return nodes_.call(node, chunk, until);
  };
  return writer_.to_majority(body, replicas_of_[chunk.id.shard], leader, chunk.bytes.size(), send,
                             deadline);
}

Status ChunkClient::finish(const std::shared_ptr<QuorumWriter::Body>& spread, NodeId leader,
                           uint32_t shard, const shard::LargeBody& body, Instant deadline) {
  const ScopedSpan span(runtime_, "sync chunks");
  const auto send = [this, shard, body](NodeId node, Instant until) {
    if (node == nodes_.self()) return local_.finish_body(shard, body, until);
    return nodes_.call(node, replica::FinishBody{shard, body}, until);
  };
  return writer_.to_majority(spread, replicas_of_[shard], leader, 0, send, deadline);
}

// A replica that was away during the conversion keeps its copy while fragments are lost.
Result<Blob> ChunkClient::read_late_copy(const std::vector<NodeId>& replicas,
                                         const replica::ReadChunk& wanted, const Status& lost,
                                         Instant deadline) {
  const Instant until = std::min(deadline, after(runtime_.clock(), kReadTime));
  for (const NodeId node : replicas) {
    if (Result<Blob> bytes = nodes_.call(node, wanted, until); bytes.ok()) return bytes;
  }
  return lost;
}

Result<Blob> ChunkClient::read(NodeId leader, const replica::ReadChunk& wanted, Instant deadline,
                               uint64_t whole) {
  const ScopedSpan span(runtime_, "read chunk");
  const auto rank = [&](NodeId node) { return node == nodes_.self() ? 0 : node == leader ? 1 : 2; };
  Status why(Code::kUnavailable, "no replica gave the chunk in time");
  // A try that the deadline has cut short takes every holder for absent.
  const auto note = [&](const Status& failure) {
    if (runtime_.clock().now() < deadline || !why.is(Reason::kTooFewFragments)) why = failure;
  };
  const auto give_up = [&](const std::vector<NodeId>& asked, const Status& lost) {
    return unless_stray(nodes_, asked, wanted, lost,
                        std::min(deadline, after(runtime_.clock(), kReadTime)));
  };
  for (Instant maybe_there = runtime_.clock().now();;) {
    if (stopping_.cancelled()) return Status(Code::kUnavailable, "this node stops");
    std::vector<NodeId> order = local_.with_holders(replicas_of_[wanted.id.shard], wanted.id.shard);
    std::stable_sort(order.begin(), order.end(),
                     [&](NodeId a, NodeId b) { return rank(a) < rank(b); });
    if (coded_->knows(wanted.id)) {
      auto bytes = coded_->read(wanted, whole, {leader}, deadline);
      if (bytes.ok()) return bytes;
      if (bytes.is(Code::kCorrupt)) return read_late_copy(order, wanted, bytes.status(), deadline);
      if (bytes.is(Reason::kTooFewFragments)) note(bytes.status());
    }
    // A replica that was filled after the body was deleted lacks what others keep for readers.
    Status gone;
    size_t lacking = 0;
    for (const NodeId node : order) {
      const Instant until = std::min(deadline, after(runtime_.clock(), kReadTime));
      auto bytes = nodes_.call(node, wanted, until);
      if (bytes.is(replica::kCoded)) {
        bytes = coded_->read(wanted, whole, {leader, node}, deadline);
        if (bytes.ok()) return bytes;
        if (bytes.is(Code::kCorrupt))
          return read_late_copy(order, wanted, bytes.status(), deadline);
        note(bytes.status());
        continue;
      }
      if (bytes.ok()) return bytes;
      if (bytes.is(Code::kCorrupt)) return give_up({node}, bytes.status());
      if (bytes.is(Code::kNotFound)) gone = bytes.status();
      if (bytes.is(Code::kFailedPrecondition)) ++lacking;
      runtime_.probe("router.chunk_elsewhere");
    }
    DRUMLIN_TRY(gone);
    if (order.empty() || lacking < order.size()) maybe_there = runtime_.clock().now();
    // Nodes that the shard has left lack the chunk too, and this node may not know of the move.
    const auto expects_copy = [&](NodeId node) {
      return coded_->expects_copy(node, wanted.id, deadline);
    };
    if (runtime_.clock().now() - maybe_there >= kLostAfter &&
        std::ranges::all_of(order, expects_copy))
      return give_up(
          order, {Code::kCorrupt, "every replica lacks the object's bytes, or has them damaged"});
    if (runtime_.clock().now() + kPause >= deadline) break;
    // Each try asks all nodes of the cluster.
    const Duration pause = why.is(Reason::kTooFewFragments) ? kPauseForHolders : kPause;
    DRUMLIN_TRY(runtime_.sleep_until(std::min(after(runtime_.clock(), pause), deadline - kPause),
                                     &stopping_));
  }
  return why;
}

}  // namespace drumlin::router
