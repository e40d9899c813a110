// A systematic Reed-Solomon code, computed by ISA-L. Columns 0 to data - 1 of a stripe are the data
// as it is, the others are parity.
//
// Parity is stored, so the code must never change. In GF(2^8) with the polynomial 0x11d, byte i of
// parity column p is the sum, over all data columns d, of (byte i of d) / (p xor d). That is
// ISA-L's Cauchy matrix. The exception is data == 1, where every parity cell is a plain copy.
//
// A byte depends only on the bytes at the same position in other cells, so a range of a cell can be
// reconstructed from the same range of others.
//
// All cells of one call have the same length, which may be any, also 0. They need no alignment, but
// an output must not overlap another cell. Both functions are thread-safe and keep no state.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "coding/scheme.h"

namespace drumlin::coding {

// Fills the `scheme.parity` cells of `parity` from the `scheme.data` cells of `data`.
void encode(Scheme scheme, std::span<const std::string_view> data,
            std::span<const std::span<char>> parity);

struct KnownCell {
  uint32_t column = 0;
  std::string_view bytes;
};

// Computes the cell of `column`, data or parity, from exactly `scheme.data` cells of different
// columns, in any order. `column` may be one of them. Damage in a known cell is not detected: it
// gives a wrong result.
void reconstruct(Scheme scheme, std::span<const KnownCell> known, uint32_t column,
                 std::span<char> into);

}  // namespace drumlin::coding
