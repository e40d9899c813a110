#include "replica/coding/decisions.h"

#include <algorithm>
#include <map>

namespace drumlin::replica {

using shard::Verdict;

// Earlier releases call every stray garbage, so one vote for a stray leaves the decision to the
// leader.
std::vector<drives::Testimony> testimonies_of(const std::vector<Verdict>& votes) {
  const bool may_be_stray = std::ranges::count(votes, Verdict::kStray) > 0;
  std::vector<drives::Testimony> out(votes.size(), drives::Testimony::kUnknown);
  for (size_t i = 0; i < votes.size(); ++i) {
    if (votes[i] == Verdict::kGarbage && !may_be_stray) out[i] = drives::Testimony::kUnneeded;
  }
  return out;
}

// A single vote against keeping may come from a voter that is ahead of the others.
Verdict verdict_of_majority(const std::vector<Verdict>& votes) {
  const ptrdiff_t majority = (std::ssize(votes) / 2) + 1;
  const ptrdiff_t against =
      std::ranges::count(votes, Verdict::kStray) + std::ranges::count(votes, Verdict::kGarbage);
  if (against >= majority) return Verdict::kStray;
  const bool needed = against == 0 && std::ranges::count(votes, Verdict::kNeeded) >= majority;
  return needed ? Verdict::kNeeded : Verdict::kUndecided;
}

uint64_t successor_for(const shard::Slot& slot, uint64_t planned, bool renews) {
  // A slot whose successor is already its holder is being renewed, and that is not cancelled.
  const bool stays = planned == slot.holder.node && !renews && slot.successor.node != planned;
  return stays ? 0 : planned;
}

SetHealth health_of(const shard::StripeSet& set, size_t down,
                    const std::vector<const std::set<uint64_t>*>& missing) {
  if (down > set.scheme.parity) return {set.bodies, set.bodies};
  std::map<uint64_t, size_t> lacks;  // by body
  for (const std::set<uint64_t>* const bodies : missing) {
    for (const uint64_t body : *bodies)
      ++lacks[body];
  }
  const auto has_too_few = [&](const auto& body) { return down + body.second > set.scheme.parity; };
  return {down > 0 ? set.bodies : lacks.size(),
          static_cast<uint64_t>(std::ranges::count_if(lacks, has_too_few))};
}

}  // namespace drumlin::replica
