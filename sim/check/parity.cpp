#include "sim/check/parity.h"

#include <array>
#include <cstdint>
#include <string_view>

#include "base/hash/digest.h"

namespace drumlin::sim {
namespace {

uint8_t field_product(unsigned a, unsigned b) {
  constexpr unsigned kPolynomial = 0x11d;
  unsigned out = 0;
  for (; b != 0; b >>= 1U) {
    if ((b & 1U) != 0) out ^= a;
    a <<= 1U;
    if (a > UINT8_MAX) a ^= kPolynomial;
  }
  return static_cast<uint8_t>(out);
}

// The quotient of each byte and `divisor`, which is below 2 * kMaxSlots.
const std::array<uint8_t, 256>& quotients_by(uint32_t divisor) {
  static const auto kTables = [] {
    std::array<std::array<uint8_t, 256>, 2 * coding::kMaxSlots> out{};
    for (unsigned by = 1; by < out.size(); ++by) {
      for (unsigned quotient = 0; quotient <= UINT8_MAX; ++quotient)
        out.at(by).at(field_product(quotient, by)) = static_cast<uint8_t>(quotient);
    }
    return out;
  }();
  return kTables.at(divisor);
}

std::string parity_column(coding::Scheme scheme, const std::vector<std::string>& columns,
                          uint32_t column) {
  if (scheme.data == 1) return columns[0];
  std::string out(columns[0].size(), '\0');
  for (uint32_t data = 0; data < scheme.data; ++data) {
    const auto& quotients = quotients_by(column ^ data);
    for (size_t i = 0; i < out.size(); ++i) {
      out[i] = static_cast<char>(static_cast<uint8_t>(out[i]) ^
                                 quotients[static_cast<uint8_t>(columns[data][i])]);
    }
  }
  return out;
}

}  // namespace

std::string why_not_coded(const shard::LargeBody& body, coding::Scheme scheme,
                          const std::vector<std::string>& columns) {
  std::string bytes;
  for (size_t at = 0; at < columns[0].size(); at += body.chunk_bytes) {
    for (uint32_t data = 0; data < scheme.data; ++data)
      bytes += std::string_view(columns[data]).substr(at, body.chunk_bytes);
  }
  if (bytes.find_first_not_of('\0', body.size) != std::string::npos) return "its padding is not 0";
  bytes.resize(body.size);
  for (size_t chunk = 0; chunk < body.crcs.size(); ++chunk) {
    const auto part = std::string_view(bytes).substr(chunk * body.chunk_bytes, body.chunk_bytes);
    if (crc32c(part) != body.crcs[chunk])
      return "its data cells do not give chunk " + std::to_string(chunk);
  }
  for (uint32_t column = scheme.data; column < scheme.slots(); ++column) {
    if (columns[column] != parity_column(scheme, columns, column))
      return "column " + std::to_string(column) + " is not the parity of its data";
  }
  return {};
}

}  // namespace drumlin::sim
