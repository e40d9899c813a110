// Makes a Rig of a function that plays one schedule on the fibers of a scheduler.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "runtime/runtime.h"
#include "sim/rigs/rig.h"

namespace drumlin::sim::routers {

using PlayOn = std::optional<Failure> (*)(Scheduler& scheduler, const Schedule& schedule,
                                          uint64_t& checks, const ScheduleListener& listener);

template <PlayOn kPlay>
constexpr Rig scheduled_rig(std::string_view name, Schedule (*draw)(Rng rng)) {
  const auto play = [](const Schedule& schedule, uint64_t& checks,
                       const ScheduleListener& listener) {
    Scheduler scheduler;
    return kPlay(scheduler, schedule, checks, listener);
  };
  // The schedules share a scheduler for its pool of stacks, which are expensive to map.
  const auto make_player = []() -> Player {
    return [scheduler = std::make_shared<Scheduler>()](const Schedule& schedule, uint64_t& checks) {
      return kPlay(*scheduler, schedule, checks, {});
    };
  };
  return {name, draw, play, make_player};
}

}  // namespace drumlin::sim::routers
