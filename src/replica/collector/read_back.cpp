#include "replica/collector/read_back.h"

#include <algorithm>
#include <utility>

#include "replica/coding/coded_reader.h"
#include "replica/transport/wire.h"

namespace drumlin::replica {
namespace {

constexpr Duration kReadBackTimeout = 10s;
// A file can have thousands of chunks or cells, so one busy moment must not end the reading.
constexpr int kAttemptsPerRead = 3;
constexpr Duration kPauseBetweenAttempts = 200ms;

// kCorrupt: the node does not have the bytes with this checksum.
Status expect_bytes(Services& services, NodeId node, const auto& request, uint32_t crc,
                    Cancellation& stop) {
  for (int attempt = 1;; ++attempt) {
    if (stop.cancelled()) return {Code::kCancelled, "the node stops"};
    const Result<Blob> bytes =
        services.nodes.call(node, request, after(services.runtime.clock(), kReadBackTimeout));
    if (bytes.ok())
      return bytes->crc32c() == crc ? Status() : Status(Code::kCorrupt, "it has other bytes");
    if (bytes.is(Code::kFailedPrecondition)) return {Code::kCorrupt, bytes.status().message()};
    const bool may_pass = bytes.is(Code::kUnavailable) || bytes.is(Code::kTimeout);
    if (!may_pass || attempt == kAttemptsPerRead) return bytes.status();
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
    DRUMLIN_TRY(services.coding_rate.pass(services.runtime, size,
                                          services.options.coding_bytes_per_s, &stop));
    DRUMLIN_TRY(expect_bytes(services, NodeId(holder.node),
                             ReadCell{body.fragment(slot, holder), stripe, 0, size},
                             body.crc_of(stripe, column), stop));
  }
  return {};
}

}  // namespace

Status read_back_copy(Services& services, NodeId voter, uint32_t shard,
                      const shard::LargeBody& body, Cancellation& stop) {
  for (uint32_t number = 0; number < body.crcs.size(); ++number) {
    DRUMLIN_TRY(services.snapshots.pass(services.runtime, body.size_of_chunk(number),
                                        services.options.snapshot_bytes_per_s, &stop));
    DRUMLIN_TRY(expect_bytes(services, voter,
                             ReadChunk{{shard, body.number, number}, 0, body.chunk_bytes},
                             body.crcs[number], stop));
  }
  return {};
}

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
