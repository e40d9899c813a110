#include "replica/coding/coded_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "coding/reed_solomon.h"
#include "runtime/fan_out.h"
#include "runtime/hedge.h"

namespace drumlin::replica {
namespace {

constexpr Duration kDecodeAfter = 1s;  // without an answer of the cell's own holder
constexpr Duration kCellTimeout = 3s;
constexpr size_t kMaxDecodedOnReactor = 64 << 10;

// Any other failure says nothing of the fragment.
bool is_lost(const Result<Blob>& cell) {
  return cell.is(Code::kNotFound) || cell.is(Code::kCorrupt);
}

}  // namespace

uint32_t CodedBody::crc_of(uint32_t stripe, uint32_t column) const {
  return layout.body.coding.crcs.at(size_t{column} * geometry().stripes() + stripe);
}

FragmentId CodedBody::fragment(uint32_t slot, const shard::Assignment& assignment) const {
  return {shard, {layout.body.number, layout.body.coding.attempt, slot, assignment.number}};
}

CodedReader::CodedReader(Runtime& runtime, observe::Metrics& metrics, const rpc::Nodes& nodes)
    : runtime_(runtime),
      nodes_(nodes),
      decoded_(metrics.counter(
          "drumlin_coding_decoded_bytes_total",
          "Bytes that were decoded, because their own fragment was missing or slow")) {}

// The successor of a moving slot may have the fragment already, and the holder may be dead.
Result<Blob> CodedReader::ask_holder(const CodedBody& body, const Extent& extent,
                                     Instant deadline) {
  const shard::StripeSet& set = body.layout.set;
  const uint32_t slot = set.slot_of(body.layout.body.number, extent.column);
  Status failure(Code::kNotFound, "its holder lacks the fragment");
  for (const shard::Assignment& holder : {set.slots[slot].holder, set.slots[slot].successor}) {
    const bool was_removed =
        !body.nodes.empty() && std::ranges::count(body.nodes, holder.node) == 0;
    if (holder.node == 0) continue;
    if (!nodes_.connected(NodeId(holder.node))) {
      if (!was_removed) failure = Status(Code::kUnavailable, "its holder cannot be reached");
      continue;
    }
    const ReadCell request{body.fragment(slot, holder), extent.stripe, extent.first, extent.count};
    Result<Blob> bytes = nodes_.call(NodeId(holder.node), request,
                                     std::min(deadline, after(runtime_.clock(), kCellTimeout)));
    if (bytes.ok() && bytes->size() != extent.count) bytes = Status(Code::kCorrupt, "a short cell");
    if (bytes.ok()) return bytes;
    if (!is_lost(bytes)) failure = bytes.status();
  }
  return failure;
}

// Only its name says that a stray belongs to the body, so the whole cell is compared with the row.
Result<Blob> CodedReader::ask_stray(const CodedBody& body, const Extent& extent, NodeId node,
                                    const shard::FragmentName& name, Instant deadline) {
  const uint32_t size = body.geometry().cell_bytes(extent.stripe);
  DRUMLIN_ASSIGN(const Blob cell,
                 nodes_.call(node, ReadCell{{body.shard, name}, extent.stripe, 0, size},
                             std::min(deadline, after(runtime_.clock(), kCellTimeout))));
  if (cell.size() != size || cell.crc32c() != body.crc_of(extent.stripe, extent.column))
    return Status(Code::kCorrupt, "a stray does not match the checksum in its shard");
  runtime_.probe("coding.stray_read");
  return cell.share(cell.view().substr(extent.first, extent.count));
}

Blob CodedReader::reconstruct(const CodedBody& body, const Extent& extent, const Cells& cells) {
  const shard::StripeSet& set = body.layout.set;
  std::vector<coding::KnownCell> known;
  known.reserve(cells.size());
  for (const auto& [column, bytes] : cells)
    known.push_back({column, bytes.view()});
  Buffer out = buffers_.take(extent.count);
  const auto compute = [&] { coding::reconstruct(set.scheme, known, extent.column, out.bytes()); };
  extent.count <= kMaxDecodedOnReactor ? compute() : runtime_.offload(compute);
  runtime_.probe("coding.decoded");
  decoded_.Increment(extent.count);
  return std::move(out).into_blob();
}

Result<Blob> CodedReader::decode(const CodedBodyPtr& body, const Extent& extent, Instant deadline) {
  const shard::StripeSet& set = body->layout.set;
  struct Progress {
    std::deque<uint32_t> untried;  // columns
    Cells read;
  };
  const auto cells = std::make_shared<Progress>();
  for (uint32_t column = 0; column < set.scheme.slots(); ++column) {
    if (column != extent.column) cells->untried.push_back(column);
  }
  // The node that has failed to deliver this cell would probably let its other cells time out too.
  const auto holder_of = [&](uint32_t column) {
    return NodeId(set.slots[set.slot_of(body->layout.body.number, column)].holder.node);
  };
  std::ranges::stable_sort(cells->untried, {}, [&](uint32_t column) {
    return std::pair(holder_of(column) == holder_of(extent.column),
                     holder_of(column) != nodes_.self());
  });
  fan_out(runtime_, "read cell", set.scheme.data, set.scheme.data,
          [this, body, cells, extent, deadline](size_t /*reader*/) {
            while (!cells->untried.empty()) {
              Extent other = extent;
              other.column = cells->untried.front();
              cells->untried.pop_front();
              Result<Blob> bytes = ask_holder(*body, other, deadline);
              if (!bytes.ok()) continue;
              cells->read.emplace_back(other.column, std::move(*bytes));
              return;
            }
          });
  if (cells->read.size() < set.scheme.data) return Status(Code::kUnavailable);
  return reconstruct(*body, extent, cells->read);
}

// The last resort: asks for every cell of the stripe, wherever it may lie.
Result<Blob> CodedReader::search(const CodedBodyPtr& body, const Extent& extent, Instant deadline) {
  const shard::LargeBody& row = body->layout.body;
  const shard::StripeSet& set = body->layout.set;
  const StrayFragments strays =
      find_strays(runtime_, nodes_, body->nodes, {body->shard, row.number},
                  std::min(deadline, after(runtime_.clock(), kCellTimeout)));
  const auto read_column = [this, body, extent, deadline, found = strays.found](size_t column) {
    Extent cell = extent;
    cell.column = static_cast<uint32_t>(column);
    const uint32_t slot = body->layout.set.slot_of(body->layout.body.number, cell.column);
    Result<Blob> bytes = ask_holder(*body, cell, deadline);
    for (const auto& [node, name] : found) {
      if (bytes.ok() || name.attempt != body->layout.body.coding.attempt || name.slot != slot)
        continue;
      Result<Blob> other = ask_stray(*body, cell, node, name, deadline);
      if (!is_lost(other)) bytes = std::move(other);
    }
    return bytes;
  };
  const uint32_t slots = set.scheme.slots();
  auto columns = results_of(runtime_, "search cell", slots, slots, read_column);
  if (columns[extent.column].ok()) return std::move(columns[extent.column]);
  Cells cells;
  uint32_t lost = 0;
  std::set<uint64_t> away;
  for (uint32_t column = 0; column < slots; ++column) {
    if (columns[column].ok()) {
      cells.emplace_back(column, *columns[column]);
      if (cells.size() == set.scheme.data) return reconstruct(*body, extent, cells);
    } else if (is_lost(columns[column])) {
      ++lost;
    } else {
      away.insert(set.slots[set.slot_of(row.number, column)].holder.node);
    }
  }
  if (lost > set.scheme.parity && strays.silent.empty()) {
    return Status(Code::kCorrupt, Reason::kTooFewFragments,
                  fmt::format("too few fragments of the object are left: {} of {} are missing or "
                              "damaged, and it needs {}",
                              lost, slots, set.scheme.data));
  }
  for (const NodeId node : strays.silent)
    away.insert(node.value());
  return Status(Code::kUnavailable, Reason::kTooFewFragments,
                fmt::format("too few fragments of the object can be reached: it needs {} and has "
                            "{}. Others may be on nodes that are down or lack a drive: {}",
                            set.scheme.data, cells.size(), fmt::join(away, ", ")));
}

Result<Blob> CodedReader::read_extent(const CodedBodyPtr& body, const Extent& extent,
                                      Instant deadline) {
  const Duration delay = runtime_.buggify("coding.hasty_decode", kDecodeAfter, 0ms, 2ms);
  Hedged<Result<Blob>> ways(
      runtime_, "read coded", 2, delay, [this, body, extent, deadline](size_t way) {
        return way == 0 ? ask_holder(*body, extent, deadline) : decode(body, extent, deadline);
      });
  while (auto bytes = ways.next()) {
    if (bytes->ok()) return std::move(*bytes);
  }
  return search(body, extent, deadline);
}

Result<Blob> CodedReader::read(const CodedBodyPtr& body, uint64_t first, uint64_t count,
                               Instant deadline) {
  std::vector<Extent> extents = body->geometry().extents(first, count);
  const shard::StripeSet& set = body->layout.set;
  // With one data cell all fragments are equal, and this node may have one.
  for (uint32_t slot = 0; set.scheme.data == 1 && slot < set.slots.size(); ++slot) {
    if (NodeId(set.slots[slot].holder.node) != nodes_.self()) continue;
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

Status CodedReader::probe(const CodedBodyPtr& body, uint64_t first, uint64_t count,
                          Instant deadline) {
  const coding::Geometry geometry = body->geometry();
  const uint64_t two_stripes = uint64_t{2} * geometry.scheme.data * geometry.chunk_bytes;
  std::set<uint32_t> columns;
  for (Extent extent : geometry.extents(first, std::min(count, two_stripes))) {
    extent.count = 1;
    if (columns.insert(extent.column).second)
      DRUMLIN_TRY(read_extent(body, extent, deadline).status());
  }
  return {};
}

Result<Blob> CodedReader::read_cell(const CodedBodyPtr& body, uint32_t stripe, uint32_t column,
                                    bool lost, Instant deadline) {
  const Extent whole{stripe, column, 0, body->geometry().cell_bytes(stripe)};
  // A holder that is asked for a missing file has its whole listing compared again.
  Result<Blob> cell = lost ? decode(body, whole, deadline) : read_extent(body, whole, deadline);
  if (lost && !cell.ok()) cell = search(body, whole, deadline);
  // As after a fault in the decoder, or in this node's memory.
  if (cell.ok() && runtime_.buggify("coding.wrong_cell"))
    cell = Blob(std::string(cell->size(), '?'));
  if (cell.ok() && cell->crc32c() != body->crc_of(stripe, column))
    return Status(Code::kCorrupt, "a cell does not match the checksum in its shard");
  return cell;
}

}  // namespace drumlin::replica
