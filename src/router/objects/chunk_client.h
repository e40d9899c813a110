// ChunkClient: writes chunks of large bodies (replica/chunks/chunks.h) to the replicas of a shard, and
// reads them from one, or from the holders of their fragments.
#pragma once

#include <memory>
#include <vector>

#include "observe/metrics.h"
#include "replica/local_replicas.h"
#include "router/objects/quorum_writer.h"
#include "router/origin.h"
#include "rpc/channel.h"
#include "rpc/nodes.h"
#include "runtime/runtime.h"
#include "shard/large/types.h"

namespace drumlin::router {

class CodedChunks;

class ChunkClient {
 public:
  // replicas_of[s]: the nodes that hold shard s. All references must outlive it.
  ChunkClient(Runtime& runtime, observe::Metrics& metrics,
              const std::vector<std::vector<NodeId>>& replicas_of, replica::LocalReplicas& local,
              const rpc::Nodes& nodes);
  ~ChunkClient();

  // Stores a chunk on all replicas: as QuorumWriter::to_majority().
  Status store(const std::shared_ptr<QuorumWriter::Body>& body, NodeId leader,
               const replica::StoreChunk& chunk, Instant deadline);
  // The same for a complete body, which is durable there afterwards.
  Status finish(const std::shared_ptr<QuorumWriter::Body>& spread, NodeId leader, uint32_t shard,
                const shard::LargeBody& body, Instant deadline);
  // Reads from any replica that has the chunk. Yields. kNotFound: the body is gone. kCorrupt: no
  // replica has it intact, or too few of its fragments are left. kUnavailable: it may be on a node or
  // drive that was away until the deadline.
  //
  // `whole`: the bytes that the caller wants from here on. If they are known to lack fragments, the
  // call fails, since a client can be told the cause only before its download has begun.
  Result<Blob> read(NodeId leader, const replica::ReadChunk& wanted, Instant deadline,
                    uint64_t whole = 0);

  uint64_t bytes_behind() const { return writer_.bytes_behind(); }
  void stop() {
    writer_.stop();
    stopping_.cancel();
  }

 private:
  Result<Blob> read_late_copy(const std::vector<NodeId>& replicas, const replica::ReadChunk& wanted,
                              const Status& lost, Instant deadline);

  Runtime& runtime_;
  const std::vector<std::vector<NodeId>>& replicas_of_;
  replica::LocalReplicas& local_;
  const rpc::Nodes& nodes_;
  QuorumWriter writer_;
  std::unique_ptr<CodedChunks> coded_;
  Cancellation stopping_;
};

}  // namespace drumlin::router
