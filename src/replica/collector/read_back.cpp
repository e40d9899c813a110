#include "replica/collector/read_back.h"

#include <algorithm>
#include <utility>

#include "replica/coding/coded_reader.h"

namespace drumlin::replica {
namespace {

constexpr Duration kReadBackTimeout = 10s;
// A fragment can have thousands of cells, so one busy moment must not end the reading.
constexpr int kAttemptsPerCell = 3;
constexpr Duration kPauseBetweenAttempts = 200ms;

Result<Blob> read_whole_cell(Services& services, NodeId node, const ReadCell& request,
                             Cancellation& stop) {
  for (int attempt = 1;; ++attempt) {
    Result<Blob> cell =
        services.nodes.call(node, request, after(services.runtime.clock(), kReadBackTimeout));
    if (!cell.is(Code::kUnavailable) || attempt == kAttemptsPerCell) return cell;
    DRUMLIN_TRY(services.runtime.sleep_for(kPauseBetweenAttempts, &stop));
  }
}

Status read_all_cells(Services& services, const CodedBody& body, uint32_t slot,
                      Cancellation& stop) {
  const shard::Assignment& holder = body.layout.set.slots[slot].holder;
  const coding::Geometry geometry = body.geometry();
  const uint32_t column = body.layout.set.column_of(body.layout.body.number, slot);
  for (uint32_t stripe = 0; stripe < geometry.stripes(); ++stripe) {
    const uint32_t size = geometry.cell_bytes(stripe);
    if (stop.cancelled()) return {Code::kCancelled, "the node stops"};
    DRUMLIN_TRY(services.coding_rate.pass(services.runtime, size,
                                          services.options.coding_bytes_per_s, &stop));
    DRUMLIN_ASSIGN(const Blob cell,
                   read_whole_cell(services, NodeId(holder.node),
                                   {body.fragment(slot, holder), stripe, 0, size}, stop));
    if (cell.size() != size || cell.crc32c() != body.crc_of(stripe, column))
      return {Code::kCorrupt, "a cell has other bytes"};
  }
  return {};
}

}  // namespace

// A replica that is behind may name a former holder, so each is asked until one names a good one.
drives::Testimony read_back_fragment(Services& services, const std::vector<NodeId>& replicas,
                                     const drives::FileId& stray, Cancellation& stop) {
  // The stray itself is no witness.
  std::vector<shard::Assignment> tried = {{services.options.self.value(), stray.assignment}};
  size_t unknown_to = 0;
  for (const NodeId node : replicas) {
    if (!services.nodes.connected(node) || stop.cancelled()) continue;
    auto got = services.nodes.call(node, GetLayout{stray.shard, stray.body},
                                   after(services.runtime.clock(), kReadBackTimeout));
    if (got.is(Code::kNotFound) || (got.ok() && got->layout.body.coding.attempt != stray.attempt)) {
      ++unknown_to;
      continue;
    }
    if (!got.ok() || !got->sound() || stray.slot >= got->layout.set.slots.size()) continue;
    const shard::Assignment holder = got->layout.set.slots[stray.slot].holder;
    if (std::ranges::contains(tried, holder)) continue;
    tried.push_back(holder);
    if (read_all_cells(services, {stray.shard, std::move(got->layout)}, stray.slot, stop).ok())
      return drives::Testimony::kStored;
  }
  // One that is away may be the only one that has applied the coding of the body.
  const bool is_gone = unknown_to > 0 && unknown_to == replicas.size();
  return is_gone ? drives::Testimony::kUnneeded : drives::Testimony::kUnknown;
}

}  // namespace drumlin::replica
