// Geometry: where the bytes of a coded body are. This is a stored format, and must never change.
//
// A stripe is `data` consecutive chunks of the body. The rest of the body, if any, is one more
// stripe, cut into `data` equal cells of ceil(rest / data) bytes and padded with zeros. A fragment
// is the cells of one column, in order, so all its cells but the last have `chunk_bytes`.
//
// 20 bytes in chunks of 4, with 3 data columns:
//
//               column 0   column 1   column 2
//   stripe 0    0-3        4-7        8-11
//   stripe 1    12-14      15-17      18-19 and a zero
#pragma once

#include <cstdint>
#include <vector>

#include "coding/scheme.h"

namespace drumlin::coding {

struct Geometry {
  Scheme scheme;             // sound
  uint64_t size = 0;         // of the body: above 0, and less than 2^32 stripes
  uint32_t chunk_bytes = 0;  // above 0

  uint32_t stripes() const;
  uint32_t cell_bytes(uint32_t stripe) const;  // of each of its cells, with padding
  uint64_t fragment_bytes() const;             // the same for all columns

  // Where a data cell begins in the body. A cell of only padding begins at or beyond its end.
  uint64_t offset_of(uint32_t stripe, uint32_t column) const;

  struct Extent {
    uint32_t stripe = 0;
    uint32_t column = 0;
    uint32_t first = 0;  // in the cell
    uint32_t count = 0;

    bool operator==(const Extent&) const = default;
  };
  // The parts of data cells with these bytes of the body, in order. The range is cut at the end of
  // the body, so no extent is empty or covers padding.
  std::vector<Extent> extents(uint64_t first, uint64_t count) const;
};

}  // namespace drumlin::coding
