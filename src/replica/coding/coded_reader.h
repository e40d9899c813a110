// CodedReader: reads coded bodies from the holders of their fragments. A range needs only the cells
// that it covers. If a holder fails or is slow, the same range of the cell is decoded from others.
//
// If the holders give too few cells, all nodes are asked for strays (shard::Verdict).
//
// Holders check their bytes before they send them. All calls run on the first reactor and yield.
// They fail with Reason::kTooFewFragments, and
//
//   kUnavailable  if enough fragments may be on nodes or drives that are away,
//   kCorrupt      if too few are left even with those. The layout may be outdated, though.
#pragma once

#include <memory>

#include "base/buffer_pool.h"
#include "observe/metrics.h"
#include "replica/coding/messages.h"
#include "runtime/runtime.h"

namespace drumlin::replica {

struct CodedBody {
  uint32_t shard = 0;
  shard::Layout layout;
  std::vector<uint64_t> nodes = {};  // as all_nodes(); empty: not known
  bool doubtful = false;             // as in GotLayout

  coding::Geometry geometry() const { return layout.set.geometry_of(layout.body); }
  uint32_t crc_of(uint32_t stripe, uint32_t column) const;
  FragmentId fragment(uint32_t slot, const shard::Assignment& assignment) const;
};
using CodedBodyPtr = std::shared_ptr<const CodedBody>;

class CodedReader {
 public:
  // It must outlive the fibers of the node.
  CodedReader(Runtime& runtime, observe::Metrics& metrics, const rpc::Nodes& nodes);

  // Bytes [first, first + count) of the body, cut at its end.
  Result<Blob> read(const CodedBodyPtr& body, uint64_t first, uint64_t count, Instant deadline);
  // Whether these bytes can be read, judging by one byte of each fragment that they need.
  Status probe(const CodedBodyPtr& body, uint64_t first, uint64_t count, Instant deadline);
  // A whole cell of any column, which matches the checksum in the body's row. kCorrupt: it does
  // not. `lost`: its holder is known to lack the fragment, and is asked only if decoding fails.
  Result<Blob> read_cell(const CodedBodyPtr& body, uint32_t stripe, uint32_t column, bool lost,
                         Instant deadline);

 private:
  using Extent = coding::Geometry::Extent;
  Result<Blob> read_extent(const CodedBodyPtr& body, const Extent& extent, Instant deadline);
  Result<Blob> ask_holder(const CodedBody& body, const Extent& extent, Instant deadline);
  Result<Blob> ask_stray(const CodedBody& body, const Extent& extent, NodeId node,
                         const shard::FragmentName& name, Instant deadline);
  Result<Blob> decode(const CodedBodyPtr& body, const Extent& extent, Instant deadline);
  Result<Blob> search(const CodedBodyPtr& body, const Extent& extent, Instant deadline);
  using Cells = std::vector<std::pair<uint32_t, Blob>>;  // with their columns
  Blob reconstruct(const CodedBody& body, const Extent& extent, const Cells& cells);

  Runtime& runtime_;
  const rpc::Nodes& nodes_;
  const BufferPool buffers_;
  observe::Counter& decoded_;
};

}  // namespace drumlin::replica
