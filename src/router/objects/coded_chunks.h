// CodedChunks: reads chunks of coded bodies from the holders of their fragments, and remembers the
// layouts of the bodies that are being read.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "replica/coding/coded_reader.h"

namespace drumlin::router {

class CodedChunks {
 public:
  // All references must outlive it.
  CodedChunks(Runtime& runtime, observe::Metrics& metrics, const rpc::Nodes& nodes);

  // Whether the body was coded when it was read last.
  bool knows(const replica::ChunkId& id) const { return layouts_.contains({id.shard, id.body}); }
  // Asks `replicas` in turn for the layout, if it is not remembered. The leader should be the
  // first, because it keeps the fragments of a deleted body for those who ask. Yields. After an
  // error the layout is forgotten, as it may be outdated. Errors as CodedReader's, but it says that
  // too few fragments are left only if the leader has confirmed the layout afterwards.
  // `whole`: as in ChunkClient::read().
  Result<Blob> read(const replica::ReadChunk& wanted, uint64_t whole,
                    const std::vector<NodeId>& replicas, Instant deadline);

  // Whether the node has a sound replica of the shard, in which the body is not coded. Yields.
  bool expects_copy(NodeId node, const replica::ChunkId& id, Instant deadline);

 private:
  struct Remembered {
    replica::CodedBodyPtr body;
    Instant valid_until;
  };
  Result<replica::GotLayout> ask_layout(NodeId node, const replica::ChunkId& id, Instant deadline);
  Result<replica::CodedBodyPtr> layout_of(const replica::ChunkId& id,
                                          const std::vector<NodeId>& replicas, Instant deadline);

  Runtime& runtime_;
  const rpc::Nodes& nodes_;
  replica::CodedReader reader_;
  std::map<std::pair<uint32_t, uint64_t>, Remembered> layouts_;  // by shard and body
};

}  // namespace drumlin::router
