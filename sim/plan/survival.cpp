#include "sim/plan/survival.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

bool can_lose_a_copy(const Fault& fault) {
  constexpr std::array kKinds = {FaultKind::kDriveDies, FaultKind::kDriveRollback,
                                 FaultKind::kRotFiles};
  return fault.damages_system_drive() || std::ranges::contains(kKinds, fault.kind) ||
         (fault.kind == FaultKind::kRemoveDrive && fault.c != 0);
}

// Only one node ever gets another disk (sim/faults/swaps.h).
const Fault* first_swap(const Plan& plan) {
  const Fault* first = nullptr;
  for (const Fault& fault : plan.faults) {
    if (fault.swaps_a_disk() && (first == nullptr || fault.at_ms < first->at_ms)) first = &fault;
  }
  return first;
}

}  // namespace

bool loses_data(const Plan& plan) {
  return std::ranges::any_of(plan.faults, can_lose_a_copy) || plan.has(FaultKind::kDiverge);
}

Destruction destruction_of(const Plan& plan) {
  using enum Destruction::Extent;
  if (plan.oracle != 0 || plan.budget == 0) return {};
  const Fault* const swap = first_swap(plan);
  const uint32_t swapped = swap == nullptr ? 0 : 1U << (swap->a - 1);
  uint32_t lossy = swapped;
  for (const Fault& fault : plan.faults) {
    if (can_lose_a_copy(fault) && !fault.swaps_a_disk()) lossy |= 1U << (fault.a - 1);
  }
  const auto leaves_one_copy = [](const Fault& fault) {
    return fault.kind == FaultKind::kReplicas && fault.b == 1;
  };
  if (swap != nullptr && std::ranges::any_of(plan.faults, leaves_one_copy))
    return {kEveryCopy, "the plan keeps one copy of each shard, and destroys a disk"};
  const placement::ShardTable table = table_of(plan);
  for (size_t shard = 0; shard < table.shards(); ++shard) {
    const std::vector<NodeId>& voters = table.replicas[shard];
    if (count_in(swapped, voters) == voters.size())
      return {kEveryCopy, fmt::format("the plan destroys the only copy of shard {}", shard)};
    const size_t struck = count_in(lossy, voters);
    if (struck > 1 && 2 * struck >= voters.size()) {
      return {kMajority, fmt::format("the plan damages {} of the {} copies of shard {}", struck,
                                     voters.size(), shard)};
    }
  }
  return {};
}

}  // namespace drumlin::sim
