// Process: one run of a node on a machine (or of a client): the Runtime for its code.
//
// A process dies in two steps. After die() no call has an effect, although the current fiber or
// handler continues to its next suspension. Then the world's loop unwinds the fibers and destroys
// the process. Events disappear with their owners.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "runtime/runtime.h"
#include "sim/runtime/chaos.h"
#include "sim/runtime/event.h"
#include "sim/runtime/machine.h"
#include "sim/runtime/net_stack.h"
#include "sim/runtime/reactors.h"

namespace drumlin::sim {

class DiskFaces;
class World;

// The timers of a process are in a heap of its own; the world has only the earliest.
class SimClock final : public Clock {
 public:
  SimClock(World& world, Host& host);
  Instant now() const override;
  WallTime wall() const override;
  void arm(Timer& timer, Instant at) override;

 private:
  struct Alarm final : Event {
    Alarm(Host* host, SimClock& clock) : Event(host), owner(clock) {}
    void fire() override { owner.ring(); }
    SimClock& owner;
  };
  void ring();
  void expect(Instant at);

  World& world_;
  Host& host_;
  TimerHeap timers_;
  Alarm alarm_;
};

class Process final : public Runtime, private WaitObserver {
 public:
  // `name` selects the random streams, and must be unique in the world. `machine` is null for a
  // client, which has no disk.
  Process(World& world, Host& host, Machine* machine, const std::string& name);
  ~Process() override;

  Scheduler& scheduler() override;
  Domain& domain() override { return domain_; }
  Clock& clock() override { return clock_; }
  Network& network() override { return network_; }
  Disk& disk() override;
  const Rng& random() override { return random_; }
  void secure_random(std::span<char> into) override;
  void run_job(std::function<void()> job) override;
  std::span<Runtime* const> other_reactors() override { return others_; }
  void post(std::function<void()> task) override { mailbox_.post(std::move(task)); }
  [[noreturn]] void halt(std::string_view reason) override;
  std::string boot_id() override;

  // -- For the simulator.
  World& world() const { return world_; }
  Host& host() const { return host_; }
  Machine* machine() const { return machine_; }
  // The process ends when `main` returns.
  void start(std::function<void(Runtime&)> main);
  void die(Exit how);  // no effect if it is dead
  // Ends the fibers of all its reactors. REQUIRES: dead(). Not from a fiber.
  void unwind();
  bool dead() const { return dead_; }
  Exit how() const { return how_; }
  // First statement of every call that may yield: throws FiberKilled if the process is dead.
  void require_alive() const;
  // A blocking call took `d`: charged to the running offload job, else to the whole process.
  void charge(Duration d);
  bool is_in_job() const { return job_time_ != nullptr; }
  // For checkers: disk reads by `look` take no time of the process.
  void aside(const std::function<void()>& look);
  // When the work that was charged so far will be done; now, if there is none.
  Instant busy_until() const;

 private:
  class Job;
  void after_wait(CallSite site) override;

  World& world_;
  Host& host_;
  Machine* machine_;
  const std::string name_;
  Domain domain_;
  SimClock clock_;
  NetStack network_;
  std::unique_ptr<DiskFaces> disk_;
  Rng random_;
  Rng secret_;
  Rng offload_;
  SimChaos points_;
  Duration* job_time_ = nullptr;  // for the running job
  bool dead_ = false;
  Exit how_ = Exit::kKilled;
  // Last, because posted tasks may own streams.
  Mailbox mailbox_;
  std::vector<std::unique_ptr<OtherReactor>> reactors_;
  std::vector<Runtime*> others_;  // the same
};

}  // namespace drumlin::sim
