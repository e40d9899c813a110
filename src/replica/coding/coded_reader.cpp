#include "replica/coding/coded_reader.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "coding/reed_solomon.h"
#include "runtime/fan_out.h"
#include "runtime/hedge.h"

namespace drumlin::replica {
namespace {

constexpr Duration kDecodeAfter = 1s;  // without an answer of the cell's own holder
constexpr Duration kCellTimeout = 3s;
constexpr size_t kMaxDecodedOnReactor = 64 << 10;

}  // namespace

uint32_t CodedBody::crc_of(uint32_t stripe, uint32_t column) const {
  return layout.body.coding.crcs.at(size_t{column} * geometry().stripes() + stripe);
}

FragmentId CodedBody::fragment(uint32_t slot, const shard::Assignment& assignment) const {
  return {shard, {layout.body.number, layout.body.coding.attempt, slot, assignment.number}};
}

CodedReader::CodedReader(Runtime& runtime, observe::Metrics& metrics, NodeCalls nodes)
    : runtime_(runtime),
      nodes_(std::move(nodes)),
      decoded_(metrics.counter(
          "drumlin_coding_decoded_bytes_total",
          "Bytes that were decoded, because their own fragment was missing or slow")) {}

// The successor of a moving slot may have the fragment already, and the holder may be dead.
Result<Blob> CodedReader::ask_holder(const CodedBody& body, const Extent& extent,
                                     Instant deadline) {
  const shard::StripeSet& set = body.layout.set;
  const uint32_t slot = set.slot_of(body.layout.body.number, extent.column);
  Result<Blob> bytes = Status(Code::kUnavailable, "its holder cannot be reached");
  for (const shard::Assignment& holder : {set.slots[slot].holder, set.slots[slot].successor}) {
    if (holder.node == 0 || !nodes_.connected(NodeId(holder.node))) continue;
    const ReadCell request{body.fragment(slot, holder), extent.stripe, extent.first, extent.count};
    bytes = nodes_.call(NodeId(holder.node), kReadCell, shard::encode_value(request),
                        std::min(deadline, after(runtime_.clock(), kCellTimeout)));
    if (bytes.ok() && bytes->size() != extent.count) bytes = Status(Code::kCorrupt, "a short cell");
    if (bytes.ok()) break;
  }
  return bytes;
}

Result<Blob> CodedReader::decode(const CodedBodyPtr& body, const Extent& extent, Instant deadline) {
  const shard::StripeSet& set = body->layout.set;
  struct Cells {
    std::deque<uint32_t> untried;  // columns
    std::vector<std::pair<uint32_t, Blob>> read;
    std::string failures;
  };
  const auto cells = std::make_shared<Cells>();
  for (uint32_t column = 0; column < set.scheme.slots(); ++column) {
    if (column != extent.column) cells->untried.push_back(column);
  }
  // The node that has failed to deliver this cell would probably let its other cells time out too.
  const auto holder_of = [&](uint32_t column) {
    return NodeId(set.slots[set.slot_of(body->layout.body.number, column)].holder.node);
  };
  std::ranges::stable_sort(cells->untried, {}, [&](uint32_t column) {
    return std::pair(holder_of(column) == holder_of(extent.column),
                     holder_of(column) != nodes_.self);
  });
  fan_out(runtime_, "read cell", set.scheme.data, set.scheme.data,
          [this, body, cells, extent, deadline](size_t /*reader*/) {
            while (!cells->untried.empty()) {
              Extent other = extent;
              other.column = cells->untried.front();
              cells->untried.pop_front();
              Result<Blob> bytes = ask_holder(*body, other, deadline);
              if (!bytes.ok()) {
                cells->failures +=
                    "; column " + std::to_string(other.column) + ": " + bytes.status().message();
                continue;
              }
              cells->read.emplace_back(other.column, std::move(*bytes));
              return;
            }
          });
  if (cells->read.size() < set.scheme.data) {
    return Status(Code::kUnavailable, "too few fragments of body " +
                                          shard::body_name(body->layout.body.number) +
                                          " in shard " + std::to_string(body->shard) +
                                          " can be read" + cells->failures);
  }
  std::vector<coding::KnownCell> known;
  known.reserve(cells->read.size());
  for (const auto& [column, bytes] : cells->read)
    known.push_back({column, bytes.view()});
  Buffer out = buffers_.take(extent.count);
  const auto reconstruct = [&] {
    coding::reconstruct(set.scheme, known, extent.column, out.bytes());
  };
  extent.count <= kMaxDecodedOnReactor ? reconstruct() : runtime_.offload(reconstruct);
  runtime_.probe("coding.decoded");
  decoded_.Increment(extent.count);
  return std::move(out).into_blob();
}

Result<Blob> CodedReader::read_extent(const CodedBodyPtr& body, const Extent& extent,
                                      Instant deadline) {
  const Duration delay = runtime_.buggify("coding.hasty_decode", kDecodeAfter, 0ms, 2ms);
  Hedged<Result<Blob>> ways(
      runtime_, "read coded", 2, delay, [this, body, extent, deadline](size_t way) {
        return way == 0 ? ask_holder(*body, extent, deadline) : decode(body, extent, deadline);
      });
  Status failure;
  while (auto bytes = ways.next()) {
    if (bytes->ok()) return std::move(*bytes);
    failure = bytes->status();
  }
  return Status(Code::kUnavailable, failure.message());
}

Result<Blob> CodedReader::read(const CodedBodyPtr& body, uint64_t first, uint64_t count,
                               Instant deadline) {
  std::vector<Extent> extents = body->geometry().extents(first, count);
  const shard::StripeSet& set = body->layout.set;
  // With one data cell all fragments are equal, and this node may have one.
  for (uint32_t slot = 0; set.scheme.data == 1 && slot < set.slots.size(); ++slot) {
    if (NodeId(set.slots[slot].holder.node) != nodes_.self) continue;
    for (Extent& extent : extents)
      extent.column = set.column_of(body->layout.body.number, slot);
  }
  if (extents.size() == 1) return read_extent(body, extents[0], deadline);
  auto parts = results_of(runtime_, "read extent", extents.size(), extents.size(),
                          [this, body, extents, deadline](size_t i) {
                            return read_extent(body, extents[i], deadline);
                          });
  std::string joined;
  joined.reserve(std::min(count, body->layout.body.size));
  for (const Result<Blob>& part : parts) {
    DRUMLIN_TRY(part.status());
    joined += part->view();
  }
  return Blob(std::move(joined));
}

Result<Blob> CodedReader::read_cell(const CodedBodyPtr& body, uint32_t stripe, uint32_t column,
                                    bool lost, Instant deadline) {
  const Extent whole{stripe, column, 0, body->geometry().cell_bytes(stripe)};
  // A holder that is asked for a missing file has its whole listing compared again.
  Result<Blob> cell = lost ? decode(body, whole, deadline) : read_extent(body, whole, deadline);
  if (lost && !cell.ok()) cell = ask_holder(*body, whole, deadline);
  // As after a fault in the decoder, or in this node's memory.
  if (cell.ok() && runtime_.buggify("coding.wrong_cell"))
    cell = Blob(std::string(cell->size(), '?'));
  if (cell.ok() && cell->crc32c() != body->crc_of(stripe, column))
    return Status(Code::kCorrupt, "a cell does not match the checksum in its shard");
  return cell;
}

}  // namespace drumlin::replica
