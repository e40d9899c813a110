#include "drives/deletion.h"

#include <algorithm>

namespace drumlin::drives {

Decision decide(const FileId& file, std::span<const Testimony> witnesses, Quorum quorum) {
  const auto count = [&](Testimony said) {
    return static_cast<size_t>(std::ranges::count(witnesses, said));
  };
  if (witnesses.empty()) return {};
  const size_t needed = quorum == Quorum::kAll ? witnesses.size() : (witnesses.size() / 2) + 1;
  // A body never comes back, so a witness that still wants it is only behind.
  if (count(Testimony::kUnneeded) >= needed) return {DeletionProof(file)};
  // The others may lose their files before the one that lacks it has fetched it.
  if (count(Testimony::kLacking) > 0) return {.hand_over = true};
  if (count(Testimony::kUnneeded) + count(Testimony::kStored) < needed) return {};
  return {DeletionProof(file)};
}

Decision decide(const FileId& file, Testimony only_witness) {
  return decide(file, {&only_witness, 1}, Quorum::kAll);
}

}  // namespace drumlin::drives
