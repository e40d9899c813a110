// The runtime of the rig of routers: fibers and virtual time, without disks or sockets. A World
// would cost more to build than a schedule costs to play.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "runtime/runtime.h"
#include "sim/rigs/rig.h"

namespace drumlin::sim::routers {

// What all nodes and checkers of one schedule share.
class Environment final : public Clock, public Chaos {
 public:
  static constexpr Instant kBeginning{std::chrono::seconds(1)};

  Environment(Scheduler& scheduler, const ScheduleListener& listener, Instant now = kBeginning)
      : scheduler_(scheduler), listener_(listener), now_(now) {}

  Scheduler& scheduler() { return scheduler_; }

  Instant now() const override { return now_; }
  WallTime wall() const override { return kEpoch + now_.time_since_epoch(); }
  void arm(Timer& timer, Instant at) override;
  // Fires the next timer and runs the fibers that it wakes. False: no timer is due by `until`,
  // which is then the time.
  bool fire_next(Instant until);

  // The next `count` visits of the buggify point take the rare branch, with the lowest value.
  void make_rare(std::string_view point, uint32_t count) { rare_[std::string(point)] = count; }
  void end_rare_branches() { rare_.clear(); }
  bool strikes(std::string_view point) override;
  uint64_t draw(std::string_view /*point*/, uint64_t low, uint64_t /*high*/) override {
    return low;
  }
  void probe(std::string_view name) override;

  // Keeps the first violation. Checkers run on fibers, which an exception must not leave.
  void fail(std::string what);
  const std::optional<std::string>& violation() const { return violation_; }
  // Counts a check, and returns its result.
  bool check(bool holds) {
    ++checks_;
    return holds;
  }
  uint64_t checks() const { return checks_; }

  // Ask before formatting an event: most schedules have no listener.
  bool reports() const { return listener_.event && !violation_ && !ended_; }
  void report(std::string_view event) const;
  // Later events belong to the removal of the nodes.
  void end() { ended_ = true; }

 private:
  static constexpr WallTime kEpoch{std::chrono::seconds(1'790'000'000)};

  Scheduler& scheduler_;
  const ScheduleListener& listener_;
  Instant now_;
  TimerHeap timers_;
  std::map<std::string, uint32_t, std::less<>> rare_;
  std::optional<std::string> violation_;
  uint64_t checks_ = 0;
  bool ended_ = false;
};

// The runtime of one node between two restarts. Kill its domain before destroying it.
class NodeRuntime final : public Runtime {
 public:
  NodeRuntime(Environment& environment, uint64_t seed);

  Scheduler& scheduler() override { return environment_.scheduler(); }
  Domain& domain() override { return domain_; }
  Clock& clock() override { return environment_; }
  Network& network() override;
  Disk& disk() override;
  const Rng& random() override { return random_; }
  void secure_random(std::span<char> into) override;
  void run_job(std::function<void()> job) override { job(); }
  [[noreturn]] void halt(std::string_view reason) override;
  std::string boot_id() override { return {}; }

 private:
  Environment& environment_;
  Domain domain_{"node"};
  const Rng random_;
  Rng secret_;
};

}  // namespace drumlin::sim::routers
