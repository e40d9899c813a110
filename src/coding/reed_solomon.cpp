#include "coding/reed_solomon.h"

#include <isa-l/erasure_code.h>

#include <algorithm>
#include <array>
#include <bitset>
#include <vector>

#include "base/check.h"

// In a portable binary this name is an unrelated function of OpenSSL: see cmake/portable/isal.
#pragma GCC poison gf_mul

namespace drumlin::coding {
namespace {

// Row by row. A row has one factor for each input cell.
using Matrix = std::vector<unsigned char>;

constexpr size_t kTableBytesPerFactor = 32;  // as ec_init_tables() demands
// ISA-L takes lengths as int, so long cells go in pieces.
constexpr size_t kPieceBytes = size_t{1} << 20;

// Row c makes the cell of column c from the data cells.
Matrix generator(Scheme scheme) {
  Matrix matrix(size_t{scheme.slots()} * scheme.data, 1);
  if (scheme.data > 1)
    gf_gen_cauchy1_matrix(matrix.data(), static_cast<int>(scheme.slots()), scheme.data);
  return matrix;
}

std::span<unsigned char> rows_of(Matrix& matrix, Scheme scheme, size_t first, size_t count) {
  return std::span(matrix).subspan(first * scheme.data, count * scheme.data);
}

// Output r becomes the sum of the inputs, each multiplied by its factor in row r.
void combine(std::span<unsigned char> rows, std::span<const std::string_view> inputs,
             std::span<const std::span<char>> outputs) {
  const size_t length = inputs.front().size();
  for (const std::string_view input : inputs)
    DRUMLIN_CHECK_EQ(input.size(), length);
  for (const std::span<char> output : outputs)
    DRUMLIN_CHECK_EQ(output.size(), length);
  if (outputs.empty()) return;

  const int input_count = static_cast<int>(inputs.size());
  const int output_count = static_cast<int>(outputs.size());
  std::vector<unsigned char> tables(rows.size() * kTableBytesPerFactor);
  ec_init_tables(input_count, output_count, rows.data(), tables.data());

  std::array<unsigned char*, kMaxSlots> from{};
  std::array<unsigned char*, kMaxSlots> to{};
  for (size_t done = 0; done < length; done += kPieceBytes) {
    // ISA-L only reads its inputs, but does not declare them const.
    for (size_t i = 0; i < inputs.size(); ++i)
      from[i] = reinterpret_cast<unsigned char*>(const_cast<char*>(inputs[i].data() + done));
    for (size_t i = 0; i < outputs.size(); ++i)
      to[i] = reinterpret_cast<unsigned char*>(outputs[i].data() + done);
    ec_encode_data(static_cast<int>(std::min(kPieceBytes, length - done)), input_count,
                   output_count, tables.data(), from.data(), to.data());
  }
}

// The row that makes the cell of `column` from the known cells.
Matrix row_from_known(Scheme scheme, std::span<const KnownCell> known, uint32_t column) {
  Matrix from_data = generator(scheme);
  Matrix known_from_data;
  for (const KnownCell& cell : known) {
    const auto row = rows_of(from_data, scheme, cell.column, 1);
    known_from_data.insert(known_from_data.end(), row.begin(), row.end());
  }
  Matrix data_from_known(known_from_data.size());
  const int singular =
      gf_invert_matrix(known_from_data.data(), data_from_known.data(), scheme.data);
  DRUMLIN_CHECK(singular == 0, "any rows of a Cauchy code are independent");

  // The product of a row and a matrix is a combination of that matrix's rows.
  std::vector<std::string_view> inputs;
  for (size_t d = 0; d < scheme.data; ++d) {
    const auto factors = rows_of(data_from_known, scheme, d, 1);
    inputs.emplace_back(reinterpret_cast<const char*>(factors.data()), factors.size());
  }
  Matrix row(scheme.data);
  const std::span<char> output(reinterpret_cast<char*>(row.data()), row.size());
  combine(rows_of(from_data, scheme, column, 1), inputs, std::span(&output, 1));
  return row;
}

}  // namespace

void encode(Scheme scheme, std::span<const std::string_view> data,
            std::span<const std::span<char>> parity) {
  DRUMLIN_CHECK(scheme.sound(), scheme.name());
  DRUMLIN_CHECK_EQ(data.size(), size_t{scheme.data});
  DRUMLIN_CHECK_EQ(parity.size(), size_t{scheme.parity});
  Matrix matrix = generator(scheme);
  combine(rows_of(matrix, scheme, scheme.data, scheme.parity), data, parity);
}

void reconstruct(Scheme scheme, std::span<const KnownCell> known, uint32_t column,
                 std::span<char> into) {
  DRUMLIN_CHECK(scheme.sound(), scheme.name());
  DRUMLIN_CHECK_EQ(known.size(), size_t{scheme.data});
  DRUMLIN_CHECK_LT(column, scheme.slots());
  std::bitset<kMaxSlots> seen;
  std::vector<std::string_view> inputs;
  for (const KnownCell& cell : known) {
    DRUMLIN_CHECK_LT(cell.column, scheme.slots());
    DRUMLIN_CHECK(!seen[cell.column], "column ", cell.column, " is given twice");
    seen.set(cell.column);
    inputs.push_back(cell.bytes);
  }
  Matrix row = row_from_known(scheme, known, column);
  combine(row, inputs, std::span(&into, 1));
}

}  // namespace drumlin::coding
