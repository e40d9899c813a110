#include "replica/coding/stripe.h"

#include <algorithm>

#include "base/hash/digest.h"
#include "coding/reed_solomon.h"

namespace drumlin::replica {
namespace {

// The last stripe is cut into equal cells, and padded with zeros.
std::vector<Blob> data_cells(const coding::Geometry& geometry, uint32_t stripe,
                             const std::vector<Blob>& chunks) {
  const uint32_t cell_bytes = geometry.cell_bytes(stripe);
  const auto is_cell = [&](const Blob& chunk) { return chunk.size() == cell_bytes; };
  if (chunks.size() == geometry.scheme.data && std::ranges::all_of(chunks, is_cell)) return chunks;
  std::string joined;
  joined.reserve(size_t{cell_bytes} * geometry.scheme.data);
  for (const Blob& chunk : chunks)
    joined += chunk.view();
  joined.resize(size_t{cell_bytes} * geometry.scheme.data);
  const Blob all(std::move(joined));
  std::vector<Blob> out;
  for (size_t at = 0; at < all.size(); at += cell_bytes)
    out.push_back(all.slice(all.view().substr(at, cell_bytes)));
  return out;
}

// Decodes the first data cells from the last cells, which include all parity.
Status check_decodes(coding::Scheme scheme, const Stripe& stripe, const BufferPool& buffers) {
  std::vector<coding::KnownCell> known;
  for (uint32_t column = scheme.parity; column < scheme.slots(); ++column)
    known.push_back({column, stripe.cells[column].view()});
  const Buffer decoded = buffers.take(stripe.cells[0].size());
  for (uint32_t column = 0; column < scheme.parity; ++column) {
    coding::reconstruct(scheme, known, column, decoded.bytes());
    if (crc32c(decoded.view()) != stripe.crcs[column])
      return {Code::kCorrupt, "the parity does not decode to the data"};
  }
  return {};
}

}  // namespace

uint32_t chunks_in_stripe(const coding::Geometry& geometry, uint32_t stripe) {
  const uint64_t chunks = (geometry.size - 1) / geometry.chunk_bytes + 1;
  return static_cast<uint32_t>(
      std::min<uint64_t>(geometry.scheme.data, chunks - uint64_t{stripe} * geometry.scheme.data));
}

Result<Stripe> encode_stripe(const shard::LargeBody& body, coding::Scheme scheme, uint32_t stripe,
                             const std::vector<Blob>& chunks, const BufferPool& buffers) {
  const coding::Geometry geometry{scheme, body.size, body.chunk_bytes};
  DRUMLIN_CHECK_EQ(chunks.size(), chunks_in_stripe(geometry, stripe));
  for (size_t i = 0; i < chunks.size(); ++i) {
    const size_t number = size_t{stripe} * scheme.data + i;
    const uint64_t size =
        std::min<uint64_t>(body.chunk_bytes, body.size - number * body.chunk_bytes);
    if (chunks[i].size() != size || chunks[i].crc32c() != body.crcs[number])
      return Status(Code::kCorrupt, "a chunk does not match the checksum in its shard");
  }
  Stripe out{data_cells(geometry, stripe, chunks), {}};
  std::vector<std::string_view> data;
  for (const Blob& cell : out.cells)
    data.push_back(cell.view());
  std::vector<Buffer> parity;
  std::vector<std::span<char>> into;
  for (uint32_t i = 0; i < scheme.parity; ++i)
    into.push_back(parity.emplace_back(buffers.take(geometry.cell_bytes(stripe))).bytes());
  coding::encode(scheme, data, into);
  for (Buffer& cell : parity)
    out.cells.push_back(std::move(cell).into_blob());
  for (const Blob& cell : out.cells)
    out.crcs.push_back(cell.crc32c());
  DRUMLIN_TRY(check_decodes(scheme, out, buffers));
  return out;
}

}  // namespace drumlin::replica
