// World: virtual time, one event heap, one scheduler, and all machines and clients of a run. One
// thread and no real clock: the same seed and calls give the same run, event for event
// (Trace::hash).
//
// The loop: take the earliest event by (time, order of arming), run it, run fibers until none is
// ready, then delete dead processes. Time jumps from event to event and starts at 1 s.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "base/strong_id.h"
#include "base/time.h"
#include "runtime/runtime.h"
#include "runtime/scheduler.h"
#include "runtime/timer.h"
#include "sim/runtime/chaos.h"
#include "sim/runtime/event.h"
#include "sim/runtime/faults.h"
#include "sim/runtime/holds.h"
#include "sim/runtime/machine.h"
#include "sim/runtime/names.h"
#include "sim/runtime/network.h"
#include "sim/runtime/trace.h"

namespace drumlin::sim {

// Counts a run's events outside of the run, so that they are known even if it crashes.
struct Meter {
  uint64_t events = 0;
  uint64_t most = UINT64_MAX;  // the run ends with TooManyEvents
};
struct TooManyEvents {};

class World {
 public:
  struct Options {
    DiskModel disk;
    NetworkModel network;
    Trace::Options trace;
    Scheduler::Options fibers;
    Duration offload_min = 5us, offload_max = 50us;       // before and after a job
    Duration preempted_max = 3ms;                         // before some posted tasks
    uint32_t reactors = 1;                                // of each node
    WallTime epoch{std::chrono::seconds(1'790'000'000)};  // wall time at virtual time 0
    Meter* meter = nullptr;                               // may be null; outlives the world
  };

  explicit World(uint64_t seed) : World(seed, Options{}) {}
  World(uint64_t seed, Options options);
  // Kills every process, without effects on peers and disks.
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  Scheduler& scheduler() { return scheduler_; }
  Instant now() const { return now_; }
  // The time that a correct clock shows.
  WallTime true_time() const { return options_.epoch + now_.time_since_epoch(); }
  // An independent generator: draws from one do not affect any other.
  Rng stream(std::string_view name) const { return Rng(seed_).stream(name); }
  uint64_t seed() const { return seed_; }
  const Options& options() const { return options_; }
  Trace& trace() { return trace_; }
  FaultCounters& counters() { return counters_; }
  SimNetwork& network() { return network_; }
  SimNames& names() { return names_; }
  ChaosTable& chaos() { return chaos_; }
  Holds& holds() { return holds_; }

  // Sets the error of the client's wall clock.
  void set_client_clock(Runtime& client, Duration offset);
  // `id` 1 to 254, each once. The machine's name is "node-<id>".
  Machine& add_machine(NodeId id);
  Machine& machine(NodeId id);
  const std::map<NodeId, std::unique_ptr<Machine>>& machines() const { return machines_; }
  // Creates a process without a disk, at "10.0.1.<n>", which lives as long as the world.
  Runtime& client_runtime(std::string name);
  // Partitions these hosts from all clients, also from those that start later. To end it, heal the
  // network, and call this without hosts.
  void keep_clients_from(SimNetwork::Hosts hosts);

  // Runs the action once, on the reactor. It must not suspend, but may do anything else (kill,
  // boot, partition).
  void at(Instant when, std::function<void()> action);

  // Runs all events up to and including `until`, which becomes now().
  void run_until(Instant until);
  // Runs until `done`, which is evaluated after each event. False: the limit was reached, or no
  // events were left. Throws TooManyEvents if the meter says so.
  bool run_until(const std::function<bool()>& done, Instant limit);
  void run_for(Duration d) { run_until(now_ + d); }

  uint64_t events() const { return events_; }

  // -- For the runtime.
  void arm(Event& event, Instant when) { heap_.arm(event, when < now_ ? now_ : when); }
  const Instant& now_ref() const { return now_; }
  // Whether the host's process is paused, and gets no events.
  bool paused(Host& host);
  // The process has died; delete it as soon as the reactor's stack allows.
  void doom(Process& process);
  void event(const Host* host, std::string_view kind, uint64_t a = 0, uint64_t b = 0,
             std::string_view text = {}, uint64_t content = 0) {
    trace_.event(now_, host == nullptr ? 0 : host->tag, kind, a, b, text, content);
  }

 private:
  void step();
  void spend(Host& host);
  void settle();
  void bury();

  const uint64_t seed_;
  const Options options_;
  Scheduler scheduler_;
  Instant now_{std::chrono::seconds(1)};
  TimerHeap heap_;
  Trace trace_;
  FaultCounters counters_;
  ChaosTable chaos_;
  Holds holds_{*this};
  SimNetwork network_;
  SimNames names_;
  std::map<NodeId, std::unique_ptr<Machine>> machines_;
  std::vector<std::unique_ptr<Process>> clients_;
  SimNetwork::Hosts kept_from_clients_;
  // Dead processes whose fibers must still be unwound.
  std::vector<std::unique_ptr<Process>> doomed_;
  uint64_t events_ = 0;
  bool running_ = false;
};

}  // namespace drumlin::sim
