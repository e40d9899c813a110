#include "coding/geometry.h"

#include <algorithm>
#include <limits>

#include "base/check.h"

namespace drumlin::coding {
namespace {

// `bytes` is above 0. This form cannot overflow.
uint64_t divide_rounding_up(uint64_t bytes, uint64_t divisor) {
  return (bytes - 1) / divisor + 1;
}

// The bytes of the body in a full stripe.
uint64_t stripe_bytes(const Geometry& geometry) {
  DRUMLIN_CHECK(geometry.scheme.sound(), geometry.scheme.name());
  DRUMLIN_CHECK(geometry.size > 0 && geometry.chunk_bytes > 0);
  return uint64_t{geometry.chunk_bytes} * geometry.scheme.data;
}

}  // namespace

uint32_t Geometry::stripes() const {
  const uint64_t count = divide_rounding_up(size, stripe_bytes(*this));
  DRUMLIN_CHECK_LE(count, std::numeric_limits<uint32_t>::max());
  return static_cast<uint32_t>(count);
}

uint32_t Geometry::cell_bytes(uint32_t stripe) const {
  DRUMLIN_CHECK_LT(stripe, stripes());
  const uint64_t full = stripe_bytes(*this);
  const uint64_t bytes = std::min(full, size - stripe * full);
  return static_cast<uint32_t>(divide_rounding_up(bytes, scheme.data));
}

uint64_t Geometry::fragment_bytes() const {
  const uint32_t last = stripes() - 1;
  return uint64_t{last} * chunk_bytes + cell_bytes(last);
}

uint64_t Geometry::offset_of(uint32_t stripe, uint32_t column) const {
  DRUMLIN_CHECK_LT(column, uint32_t{scheme.data});
  return stripe * stripe_bytes(*this) + uint64_t{column} * cell_bytes(stripe);
}

std::vector<Geometry::Extent> Geometry::extents(uint64_t first, uint64_t count) const {
  const uint64_t full = stripe_bytes(*this);
  std::vector<Extent> found;
  if (first >= size) return found;
  const uint64_t end = first + std::min(count, size - first);
  for (uint64_t at = first; at < end; at += found.back().count) {
    const auto stripe = static_cast<uint32_t>(at / full);
    const uint64_t cell = cell_bytes(stripe);
    const uint64_t in_stripe = at % full;
    const uint64_t in_cell = in_stripe % cell;
    found.push_back({.stripe = stripe,
                     .column = static_cast<uint32_t>(in_stripe / cell),
                     .first = static_cast<uint32_t>(in_cell),
                     .count = static_cast<uint32_t>(std::min(cell - in_cell, end - at))});
  }
  return found;
}

}  // namespace drumlin::coding
