#include "sim/rigs/rig.h"

#include <algorithm>
#include <stdexcept>

namespace drumlin::sim {
namespace {

bool fails(const Rig& rig, const Schedule& schedule, bool progress) {
  uint64_t checks = 0;
  try {
    const std::optional<Failure> failure = rig.play(schedule, checks, {});
    return failure && failure->progress == progress;
  } catch (const std::invalid_argument&) {
    return false;  // a command that needs another one before it
  }
}

}  // namespace

Player player_of(const Rig& rig) {
  if (rig.make_player != nullptr) return rig.make_player();
  return
      [&rig](const Schedule& schedule, uint64_t& checks) { return rig.play(schedule, checks, {}); };
}

size_t draw_weighted(Rng& rng, std::span<const uint32_t> weights) {
  uint32_t total = 0;
  for (const uint32_t weight : weights)
    total += weight;
  uint64_t at = rng.below(total);
  size_t index = 0;
  while (at >= weights[index])
    at -= weights[index++];
  return index;
}

// Delta debugging: removes ever smaller parts while the schedule still fails in the same way.
Schedule shrink(const Rig& rig, Schedule schedule) {
  uint64_t checks = 0;
  const std::optional<Failure> failure = rig.play(schedule, checks, {});
  if (!failure) return schedule;
  schedule.resize(std::min(schedule.size(), failure->command + 1));
  for (size_t part = std::max<size_t>(1, schedule.size() / 2);;) {
    bool smaller = false;
    for (size_t from = 1; from < schedule.size();) {
      Schedule without = schedule;
      const auto begin = without.begin() + static_cast<std::ptrdiff_t>(from);
      without.erase(begin,
                    begin + static_cast<std::ptrdiff_t>(std::min(part, without.size() - from)));
      if (fails(rig, without, failure->progress)) {
        schedule = std::move(without);
        smaller = true;
      } else {
        from += part;
      }
    }
    if (part == 1 && !smaller) return schedule;
    part = std::max<size_t>(1, part / 2);
  }
}

}  // namespace drumlin::sim
