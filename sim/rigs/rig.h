// Rig: runs one component of a node in isolation, driven by a schedule: a list of commands. The
// simulator plays many short schedules for each simulated cluster. A component alone needs
// microseconds for what takes a whole node a second, so schedules reach its rare states in almost
// every seed.
//
// After each command all invariants of the component must hold. At the end all faults are removed,
// and the component must work. The first command creates the component and its environment.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"

namespace drumlin::sim {

// The first command creates the part and its surrounding.
using Schedule = std::vector<std::string>;

struct Failure {
  bool progress = false;  // true: it did not recover; false: an invariant was violated
  size_t command = 0;     // index of the failing command; the schedule's size if at the end
  std::string what;
};

// Either callback may be empty.
struct ScheduleListener {
  std::function<void(std::string_view)> command;  // before it runs
  std::function<void(std::string_view)> event;    // its effects, line by line
};

// Plays one schedule after another, as Rig::play does without a listener.
using Player = std::function<std::optional<Failure>(const Schedule& schedule, uint64_t& checks)>;

struct Rig {
  std::string_view name;  // in plans and failure classes
  Schedule (*draw)(Rng rng);
  // Adds the number of invariant checks to `checks`, so that a schedule that checks nothing is
  // noticed. Throws std::invalid_argument for an invalid command.
  std::optional<Failure> (*play)(const Schedule& schedule, uint64_t& checks,
                                 const ScheduleListener& listener);
  // For a rig that is faster if it keeps memory between schedules; else null.
  Player (*make_player)() = nullptr;
};

// The fastest way to play many schedules. `rig` must outlive the result.
Player player_of(const Rig& rig);

// Draws an index with a probability proportional to its weight.
size_t draw_weighted(Rng& rng, std::span<const uint32_t> weights);

// Removes most commands that the schedule does not need to fail in the same way.
Schedule shrink(const Rig& rig, Schedule schedule);

}  // namespace drumlin::sim
