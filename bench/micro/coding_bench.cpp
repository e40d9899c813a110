// Erasure coding on one core, with cells of 1 MiB. The rates count the data cells of a stripe. The
// same stripe is used again and again, so it may stay in the processor's last cache.
//
//   coding/encode        all parity cells of a stripe
//   coding/reconstruct   `lost` data cells, one call each, from the other data and from parity
#include <benchmark/benchmark.h>

#include <string>
#include <vector>

#include "base/rng.h"
#include "coding/reed_solomon.h"

namespace drumlin::bench {
namespace {

constexpr size_t kCellBytes = 1u << 20;

struct CodedStripe {
  explicit CodedStripe(const benchmark::State& state)
      : scheme{static_cast<uint8_t>(state.range(0)), static_cast<uint8_t>(state.range(1))},
        cells(scheme.slots(), std::string(kCellBytes, '\0')),
        data(cells.begin(), cells.begin() + scheme.data),
        parity(cells.begin() + scheme.data, cells.end()) {
    Rng rng(1);
    for (size_t column = 0; column < scheme.data; ++column) {
      for (char& byte : cells[column])
        byte = static_cast<char>(rng.next());
    }
    coding::encode(scheme, data, parity);
  }

  int64_t data_bytes() const { return static_cast<int64_t>(scheme.data * kCellBytes); }

  coding::Scheme scheme;
  std::vector<std::string> cells;
  std::vector<std::string_view> data;
  std::vector<std::span<char>> parity;
};

void encode_stripe(benchmark::State& state) {
  const CodedStripe stripe(state);
  for ([[maybe_unused]] auto _ : state)
    coding::encode(stripe.scheme, stripe.data, stripe.parity);
  state.SetBytesProcessed(state.iterations() * stripe.data_bytes());
}
BENCHMARK(encode_stripe)
    ->Name("coding/encode")
    ->ArgNames({"data", "parity"})
    ->Args({4, 2})
    ->Args({8, 3})
    ->Unit(benchmark::kMicrosecond);

void reconstruct_cells(benchmark::State& state) {
  const CodedStripe stripe(state);
  const auto lost = static_cast<uint32_t>(state.range(2));
  std::vector<coding::KnownCell> known;
  for (uint32_t column = lost; column < lost + stripe.scheme.data; ++column)
    known.push_back({column, stripe.cells[column]});
  std::vector<std::string> rebuilt(lost, std::string(kCellBytes, '\0'));
  for ([[maybe_unused]] auto _ : state) {
    for (uint32_t column = 0; column < lost; ++column)
      coding::reconstruct(stripe.scheme, known, column, rebuilt[column]);
  }
  for (uint32_t column = 0; column < lost; ++column)
    DRUMLIN_CHECK(rebuilt[column] == stripe.cells[column]);
  state.SetBytesProcessed(state.iterations() * stripe.data_bytes());
}
BENCHMARK(reconstruct_cells)
    ->Name("coding/reconstruct")
    ->ArgNames({"data", "parity", "lost"})
    ->Args({4, 2, 1})
    ->Args({4, 2, 2})
    ->Args({8, 3, 1})
    ->Args({8, 3, 3})
    ->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace drumlin::bench
