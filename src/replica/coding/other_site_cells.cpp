#include "replica/coding/other_site_cells.h"

#include <algorithm>
#include <string>
#include <vector>

#include "coding/reed_solomon.h"

namespace drumlin::replica {
namespace {

// Bytes [first, first + count) of the body, with zeros beyond its end.
Result<std::string> padded_range(const Services& services, const CodedBody& body, uint64_t first,
                                 uint64_t count, Instant deadline) {
  const shard::LargeBody& row = body.layout.body;
  std::string out;
  for (uint64_t at = first; at < std::min(first + count, row.size); at = first + out.size()) {
    const auto number = static_cast<uint32_t>(at / row.chunk_bytes);
    DRUMLIN_ASSIGN(const Blob chunk,
                   services.from_other_site(
                       {body.shard, bodies::BodyKey::kChunks, row.number, number}, deadline));
    if (chunk.size() <= at % row.chunk_bytes)
      return Status(Code::kCorrupt, "a chunk of the other site is too short");
    out += chunk.view().substr(at % row.chunk_bytes);
  }
  out.resize(count);
  return out;
}

}  // namespace

Result<Blob> cell_from_other_site(const Services& services, const CodedBody& body, uint32_t stripe,
                                  uint32_t column, Instant deadline) {
  if (!services.from_other_site) return Status(Code::kNotFound, "there is no other site");
  const coding::Geometry geometry = body.geometry();
  const size_t size = geometry.cell_bytes(stripe);
  const bool is_parity = column >= geometry.scheme.data;
  DRUMLIN_ASSIGN(std::string bytes,
                 padded_range(services, body, geometry.offset_of(stripe, is_parity ? 0 : column),
                              is_parity ? size * geometry.scheme.data : size, deadline));
  if (is_parity) {
    std::vector<coding::KnownCell> data;
    for (uint32_t each = 0; each < geometry.scheme.data; ++each)
      data.push_back({each, std::string_view(bytes).substr(each * size, size)});
    std::string parity(size, '\0');
    coding::reconstruct(geometry.scheme, data, column, parity);
    bytes = std::move(parity);
  }
  Blob cell(std::move(bytes));
  if (cell.crc32c() == body.crc_of(stripe, column)) return cell;
  return Status(Code::kCorrupt, "the other site has other bytes");
}

}  // namespace drumlin::replica
