#include "coding/reed_solomon.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <numeric>
#include <string>
#include <vector>

#include "base/hash/digest.h"
#include "base/rng.h"

namespace drumlin::coding {
namespace {

using Cells = std::vector<std::string>;
using Columns = std::vector<uint32_t>;

// The oracle: the code as reed_solomon.h defines it, bit by bit and without ISA-L.
uint32_t plain_product(uint32_t a, uint32_t b) {
  uint32_t product = 0;
  for (; b != 0; b >>= 1) {
    if ((b & 1) != 0) product ^= a;
    a <<= 1;
    if ((a & 0x100) != 0) a ^= 0x11d;
  }
  return product;
}

uint32_t plain_inverse(uint32_t a) {
  uint32_t inverse = 1;
  while (plain_product(a, inverse) != 1)
    ++inverse;
  return inverse;
}

Cells plainly_encoded(Scheme scheme, Cells cells) {
  for (uint32_t p = scheme.data; p < scheme.slots(); ++p) {
    std::string sum(cells[0].size(), '\0');
    for (uint32_t d = 0; d < scheme.data; ++d) {
      const uint32_t factor = scheme.data == 1 ? 1 : plain_inverse(p ^ d);
      for (size_t i = 0; i < sum.size(); ++i)
        sum[i] ^= static_cast<char>(plain_product(static_cast<uint8_t>(cells[d][i]), factor));
    }
    cells.push_back(sum);
  }
  return cells;
}

Cells random_data(Rng& rng, Scheme scheme, size_t length) {
  Cells cells(scheme.data, std::string(length, '\0'));
  for (std::string& cell : cells)
    std::generate(cell.begin(), cell.end(), [&] { return static_cast<char>(rng.next()); });
  return cells;
}

// The data, followed by its parity. Outputs start dirty, so that adding to them would show.
Cells encoded(Scheme scheme, Cells cells) {
  cells.resize(scheme.slots(), std::string(cells[0].size(), '?'));
  const std::vector<std::string_view> data(cells.begin(), cells.begin() + scheme.data);
  const std::vector<std::span<char>> parity(cells.begin() + scheme.data, cells.end());
  encode(scheme, data, parity);
  return cells;
}

std::string reconstructed(Scheme scheme, const Cells& cells, const Columns& from, uint32_t column) {
  std::vector<KnownCell> known;
  for (const uint32_t one : from)
    known.push_back({one, cells[one]});
  std::string cell(cells[0].size(), '?');
  reconstruct(scheme, known, column, cell);
  return cell;
}

Columns random_survivors(Rng& rng, Scheme scheme) {
  Columns columns(scheme.slots());
  std::iota(columns.begin(), columns.end(), 0u);
  rng.shuffle(columns);
  columns.resize(scheme.data);
  return columns;
}

// Encodes as the oracle does, and gets a cell back from a random choice of cells.
testing::AssertionResult codes_correctly(Rng& rng, Scheme scheme, size_t length) {
  const Cells data = random_data(rng, scheme, length);
  const Cells cells = encoded(scheme, data);
  const Columns from = random_survivors(rng, scheme);
  Columns lost;
  for (uint32_t column = 0; column < scheme.slots(); ++column) {
    if (std::find(from.begin(), from.end(), column) == from.end()) lost.push_back(column);
  }
  const uint32_t column = lost.empty() ? 0 : rng.pick(lost);
  auto failure = testing::AssertionFailure() << scheme.name() << ", " << length << " bytes: ";
  if (cells != plainly_encoded(scheme, data)) return failure << "parity differs";
  if (reconstructed(scheme, cells, from, column) != cells[column])
    return failure << "column " << column << " differs";
  return testing::AssertionSuccess();
}

TEST(Scheme, HasSlotsANameAndLimits) {
  EXPECT_EQ((Scheme{4, 2}).slots(), 6u);
  EXPECT_EQ((Scheme{12, 4}).name(), "12+4");
  for (const Scheme scheme : {Scheme{1, 0}, Scheme{1, 31}, Scheme{32, 0}, Scheme{8, 3}})
    EXPECT_TRUE(scheme.sound()) << scheme.name();
  for (const Scheme scheme : {Scheme{}, Scheme{0, 2}, Scheme{30, 3}, Scheme{255, 2}})
    EXPECT_FALSE(scheme.sound()) << scheme.name();
}

// The frozen values of the next two tests were computed without ISA-L. Stored parity depends on
// them: if one fails, the code is wrong, not the test.
TEST(ReedSolomon, FrozenShortCells) {
  const auto parity_of = [](Scheme scheme, const Cells& data) {
    Cells cells = encoded(scheme, data);
    cells.erase(cells.begin(), cells.begin() + scheme.data);
    for (std::string& cell : cells)
      cell = hex(cell);
    return cells;
  };
  EXPECT_EQ(parity_of({4, 2}, {"Drum", "lin ", "keep", "s it"}), (Cells{"a7cef624", "77ab57b5"}));
  EXPECT_EQ(parity_of({8, 3}, {"ab", "cd", "ef", "gh", "ij", "kl", "mn", "op"}),
            (Cells{"5822", "0afc", "fcb4"}));
  EXPECT_EQ(parity_of({1, 2}, {"copy"}), (Cells{"636f7079", "636f7079"}));
}

TEST(ReedSolomon, FrozenLongCells) {
  const auto digest_of = [](Scheme scheme) {
    Cells data(scheme.data);
    for (size_t column = 0; column < data.size(); ++column) {
      for (size_t i = 0; i < 1000; ++i)
        data[column].push_back(static_cast<char>(i * (2 * column + 1) + i / 256 + column));
    }
    const Cells cells = encoded(scheme, data);
    return hex(sha256(std::accumulate(cells.begin() + scheme.data, cells.end(), std::string())));
  };
  EXPECT_EQ(digest_of({4, 2}), "b56ca84113b8685328c72de82171ed5069e3baddf9309f59eb298719fb597ddf");
  EXPECT_EQ(digest_of({8, 3}), "eea8ac9347238a6c4c1c5d3b88ef837eb28a4dd74700805cb70e95a1727d3939");
  EXPECT_EQ(digest_of({17, 15}),
            "b23910f7ccd629ccb10e406bd401f2e861b33e606d399e7704e944df2cfb0d44");
}

// Every choice of `data` survivors, which includes what any smaller loss leaves.
TEST(ReedSolomon, SurvivesEveryPatternOfLosses) {
  Rng rng(1);
  for (const auto& [scheme, expected] :
       {std::pair{Scheme{4, 2}, 15}, {Scheme{8, 3}, 165}, {Scheme{1, 2}, 3}}) {
    const Cells cells = encoded(scheme, random_data(rng, scheme, 131));
    int patterns = 0;
    for (uint32_t alive = 0; alive < 1u << scheme.slots(); ++alive) {
      if (std::popcount(alive) != scheme.data) continue;
      ++patterns;
      Columns from;
      for (uint32_t column = 0; column < scheme.slots(); ++column) {
        if ((alive >> column & 1) != 0) from.push_back(column);
      }
      for (uint32_t column = 0; column < scheme.slots(); ++column) {
        rng.shuffle(from);
        ASSERT_EQ(reconstructed(scheme, cells, from, column), cells[column])
            << scheme.name() << ": column " << column << " from " << testing::PrintToString(from);
      }
    }
    EXPECT_EQ(patterns, expected);
  }
}

TEST(ReedSolomon, EverySoundSchemeAgreesWithTheOracle) {
  Rng rng(2);
  for (uint8_t data = 1; data <= kMaxSlots; ++data) {
    for (Scheme scheme{data, 0}; scheme.sound(); ++scheme.parity)
      ASSERT_TRUE(codes_correctly(rng, scheme, rng.between(65, 127)));
  }
}

// ISA-L works in vectors of 16, 32 or 64 bytes, and has other code for shorter cells and for tails.
// It also has a function for each number of outputs up to 6.
TEST(ReedSolomon, EveryLengthAroundVectorsAgreesWithTheOracle) {
  Rng rng(3);
  for (const Scheme scheme : {Scheme{1, 2}, Scheme{2, 1}, Scheme{4, 2}, Scheme{8, 3}, Scheme{3, 4},
                              Scheme{2, 5}, Scheme{2, 7}}) {
    for (size_t length = 0; length <= 260; ++length)
      ASSERT_TRUE(codes_correctly(rng, scheme, length));
    for (const size_t length : {4095u, 4096u, 4097u})
      ASSERT_TRUE(codes_correctly(rng, scheme, length));
  }
}

TEST(ReedSolomon, CellsOfSeveralPiecesAgreeWithTheOracle) {
  Rng rng(4);
  for (const size_t length : {1u << 20, (1u << 20) + 1, (2u << 20) + 77})
    EXPECT_TRUE(codes_correctly(rng, {2, 2}, length));
}

TEST(ReedSolomon, EmptyCellsNeedNoMemory) {
  const std::vector<std::string_view> data(2);
  const std::vector<std::span<char>> parity(1);
  encode({2, 1}, data, parity);
  const std::vector<KnownCell> known = {{2, {}}, {1, {}}};
  reconstruct({2, 1}, known, 0, {});
}

// Sanitizers do not see into ISA-L's assembly, so this looks at the bytes around the outputs.
TEST(ReedSolomon, CodesUnalignedRangesAndWritesNothingElse) {
  Rng rng(5);
  const Scheme scheme{4, 2};
  const Cells cells = plainly_encoded(scheme, random_data(rng, scheme, 300));
  for (size_t first = 0; first <= 64; ++first) {
    for (const size_t count : {1u, 15u, 16u, 17u, 31u, 32u, 33u, 63u, 64u, 65u, 129u}) {
      const auto range = [&](uint32_t column) {
        return std::string_view(cells[column]).substr(first, count);
      };
      const size_t margin = rng.between(64, 127);
      const std::string guard(margin, '?');
      Cells out(3, std::string(margin + count + margin, '?'));
      const auto middle = [&](size_t i) { return std::span(out[i]).subspan(margin, count); };

      encode(scheme, std::vector{range(0), range(1), range(2), range(3)},
             std::vector{middle(0), middle(1)});
      const std::vector<KnownCell> known = {
          {5, range(5)}, {0, range(0)}, {4, range(4)}, {3, range(3)}};
      reconstruct(scheme, known, 1, middle(2));

      const auto guarded = [&](uint32_t column) {
        return guard + std::string(range(column)) + guard;
      };
      ASSERT_EQ(out, (Cells{guarded(4), guarded(5), guarded(1)})) << first << ", " << count;
    }
  }
}

TEST(ReedSolomonDeathTest, StopsAtCellsThatDoNotFit) {
  const Scheme scheme{2, 1};
  const Cells cells = {"ab", "cd", "e"};
  EXPECT_DEATH(encoded({2, 31}, {"a", "b"}), "sound");
  EXPECT_DEATH(encoded(scheme, {"ab", "c"}), "input.size");
  EXPECT_DEATH(reconstructed(scheme, cells, {0}, 1), "known.size");
  EXPECT_DEATH(reconstructed(scheme, cells, {1, 1}, 0), "column 1 is given twice");
  EXPECT_DEATH(reconstructed(scheme, cells, {0, 1}, 3), "column < scheme.slots");
  EXPECT_DEATH(reconstructed(scheme, {"a", "cd", "ef"}, {1, 2}, 0), "output.size");
}

}  // namespace
}  // namespace drumlin::coding
