#include "coding/geometry.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <vector>

#include "base/rng.h"

namespace drumlin::coding {
namespace {

using Extents = std::vector<Geometry::Extent>;

constexpr uint64_t kAll = std::numeric_limits<uint64_t>::max();
constexpr uint32_t kMiB = 1u << 20;

TEST(Geometry, FrozenExampleOfTheHeader) {
  const Geometry geometry{{3, 2}, 20, 4};
  EXPECT_EQ(geometry.stripes(), 2u);
  EXPECT_EQ(geometry.cell_bytes(0), 4u);
  EXPECT_EQ(geometry.cell_bytes(1), 3u);
  EXPECT_EQ(geometry.fragment_bytes(), 7u);
  EXPECT_EQ(geometry.offset_of(1, 2), 18u);
  EXPECT_EQ(geometry.extents(9, kAll),
            (Extents{{0, 2, 1, 3}, {1, 0, 0, 3}, {1, 1, 0, 3}, {1, 2, 0, 2}}));
}

TEST(Geometry, TheRestIsSpreadOverAllColumns) {
  const Geometry geometry{{4, 2}, 5 * kMiB, kMiB};
  EXPECT_EQ(geometry.cell_bytes(1), kMiB / 4);
  EXPECT_EQ(geometry.fragment_bytes() * geometry.scheme.slots(), geometry.size * 3 / 2);
}

TEST(Geometry, WholeStripesLeaveNoRest) {
  const Geometry geometry{{4, 2}, 8 * kMiB, kMiB};
  EXPECT_EQ(geometry.stripes(), 2u);
  EXPECT_EQ(geometry.cell_bytes(1), kMiB);
}

TEST(Geometry, CellsMayBeOnlyPadding) {
  const Geometry geometry{{8, 3}, 9, kMiB};
  EXPECT_EQ(geometry.fragment_bytes(), 2u);
  EXPECT_EQ(geometry.offset_of(0, 7), 14u);
  EXPECT_EQ(geometry.extents(7, 100), (Extents{{0, 3, 1, 1}, {0, 4, 0, 1}}));
}

TEST(Geometry, EmptyRangesHaveNoExtents) {
  const Geometry geometry{{4, 2}, 100, 8};
  EXPECT_EQ(geometry.extents(5, 0), Extents{});
  EXPECT_EQ(geometry.extents(100, 1), Extents{});
  EXPECT_EQ(geometry.extents(kAll, kAll), Extents{});
}

Scheme random_scheme(Rng& rng) {
  const uint64_t data = rng.log_uniform(1, kMaxSlots);
  return {static_cast<uint8_t>(data), static_cast<uint8_t>(rng.between(0, kMaxSlots - data))};
}

// The model deals the body out byte by byte, and divides nothing.
struct DealtBody {
  explicit DealtBody(const Geometry& geometry) {
    const uint32_t columns = geometry.scheme.data;
    for (uint32_t stripe = 0; places.size() < geometry.size; ++stripe) {
      uint32_t cell = 1;
      while (cell < geometry.chunk_bytes && places.size() + size_t{cell} * columns < geometry.size)
        ++cell;
      cell_bytes.push_back(cell);
      for (uint32_t column = 0; column < columns; ++column) {
        for (uint32_t i = 0; i < cell; ++i)
          places.push_back({stripe, column, i, 1});
      }
    }
  }

  Extents joined(uint64_t first, uint64_t end) const {
    Extents extents;
    for (uint64_t at = first; at < end; ++at) {
      if (at == first || places[at].first == 0) {
        extents.push_back(places[at]);
      } else {
        ++extents.back().count;
      }
    }
    return extents;
  }

  Extents places;  // of each byte, padding included
  std::vector<uint32_t> cell_bytes;
};

TEST(Geometry, SmallBodiesAgreeWithAModel) {
  for (uint64_t seed = 1; seed <= 2000; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    const Geometry geometry{random_scheme(rng), rng.log_uniform(1, 600),
                            static_cast<uint32_t>(rng.between(1, 12))};
    const DealtBody model(geometry);
    ASSERT_EQ(geometry.stripes(), model.cell_bytes.size());
    ASSERT_EQ(geometry.fragment_bytes() * geometry.scheme.data, model.places.size());
    for (size_t at = 0; at < model.places.size(); ++at) {
      const Geometry::Extent& place = model.places[at];
      ASSERT_EQ(geometry.cell_bytes(place.stripe), model.cell_bytes[place.stripe]);
      ASSERT_EQ(geometry.offset_of(place.stripe, place.column) + place.first, at);
    }
    for (int round = 0; round < 10; ++round) {
      const uint64_t first = rng.below(geometry.size + 3);
      const uint64_t count = rng.below(geometry.size + 3);
      ASSERT_EQ(geometry.extents(first, count),
                model.joined(first, std::min(first + count, geometry.size)));
    }
  }
}

// Offsets and stripes far beyond 32 bits of bytes.
TEST(Geometry, ExtentsOfLargeBodiesCoverTheirRange) {
  for (uint64_t seed = 1; seed <= 2000; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    const uint64_t chunk = rng.log_uniform(1u << 16, std::numeric_limits<uint32_t>::max());
    const Geometry geometry{random_scheme(rng), rng.log_uniform(kMiB, uint64_t{1} << 47),
                            static_cast<uint32_t>(chunk)};
    const uint64_t padding = geometry.fragment_bytes() * geometry.scheme.data - geometry.size;
    ASSERT_LT(padding, geometry.scheme.data);

    const uint64_t count = rng.log_uniform(1, 40 * chunk);
    const uint64_t span = rng.chance(1, 2) ? geometry.size : std::min(count, geometry.size);
    const uint64_t first = geometry.size - rng.between(1, span);
    uint64_t at = first;
    for (const Geometry::Extent& extent : geometry.extents(first, count)) {
      ASSERT_EQ(geometry.offset_of(extent.stripe, extent.column) + extent.first, at);
      ASSERT_GT(extent.count, 0u);
      ASSERT_LE(uint64_t{extent.first} + extent.count, geometry.cell_bytes(extent.stripe));
      at += extent.count;
    }
    ASSERT_EQ(at, std::min(first + count, geometry.size));
  }
}

TEST(GeometryDeathTest, StopsAtWhatIsNotThere) {
  const Geometry geometry{{4, 2}, 100, 8};
  EXPECT_DEATH(geometry.cell_bytes(4), "stripe < stripes");
  EXPECT_DEATH(geometry.offset_of(0, 4), "column <");
  EXPECT_DEATH((Geometry{{4, 2}, 0, 8}).stripes(), "size > 0");
  EXPECT_DEATH((Geometry{{1, 2}, uint64_t{1} << 32, 1}).stripes(), "count <=");
}

}  // namespace
}  // namespace drumlin::coding
