// What the rigs of sites and of hosts share.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <stdexcept>

#include "sim/check/verdict.h"
#include "sim/runtime/world.h"
#include "sim/sites/rig.h"

namespace drumlin::sim {

inline Duration milliseconds_of(uint64_t number) {
  return std::chrono::milliseconds(std::min<uint64_t>(number, 3'600'000));
}

inline uint32_t in_range(uint64_t number, uint32_t low, uint32_t high) {
  if (number < low || number > high)
    throw std::invalid_argument(fmt::format("{} is not between {} and {}", number, low, high));
  return static_cast<uint32_t>(number);
}

inline std::unique_ptr<World> make_world(uint64_t seed, uint64_t reactors, Meter* meter) {
  World::Options options;
  options.reactors = in_range(reactors, 1, 8);
  options.meter = meter;
  return std::make_unique<World>(seed, options);
}

// `command`: the last one that was begun.
inline SitesRun run_of(World& world, const Verdict& verdict, size_t command) {
  SitesRun out{{}, 0, world.trace().hash(), world.events(), world.chaos().probes()};
  for (const auto& [checker, count] : verdict.evaluations())
    out.checks += count;
  if (verdict.violated()) {
    out.failure = {verdict.kind() == Class::kLiveness, command,
                   verdict.checker() + ": " + verdict.what()};
  }
  return out;
}

}  // namespace drumlin::sim
