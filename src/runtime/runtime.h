// Runtime: everything that one node sees of the world. Two implementations exist: `host` (threads,
// sockets, files of an operating system) and `sim` (virtual time, injected faults). Nothing else in a
// node may touch time, threads, disk, network or chance.
//
// A node must not assume that it is alone in its process: no mutable globals.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/codec.h"
#include "base/rng.h"
#include "base/status.h"
#include "runtime/chaos.h"
#include "runtime/clock.h"
#include "runtime/disk.h"
#include "runtime/network.h"
#include "runtime/scheduler.h"
#include "runtime/sync.h"

namespace drumlin {

class Runtime {
 public:
  virtual ~Runtime() = default;

  virtual Scheduler& scheduler() = 0;
  virtual Domain& domain() = 0;
  virtual Clock& clock() = 0;
  virtual Network& network() = 0;
  virtual Disk& disk() = 0;

  // Seeded chance for protocol decisions (timeouts, jitter). Take streams of it by name.
  virtual const Rng& random() = 0;
  // For keys, nonces and tokens. From the operating system; seeded in simulation.
  virtual void secure_random(std::span<char> into) = 0;
  std::string secure_bytes(size_t count) {
    std::string out(count, '\0');
    secure_random(out);
    return out;
  }
  uint64_t secure_u64() { return load_le<uint64_t>(secure_bytes(sizeof(uint64_t)).data()); }

  // Runs `job` off the reactor and suspends the calling fiber until it has ended. For work that
  // blocks (BlockingDisk) or takes more than ~50 us of CPU: a hop costs 10-15 us. The job owns its
  // inputs and outputs and touches no reactor state; it must not throw. In simulation it takes
  // effect at a drawn point while other fibers run, and the node may crash before, inside or after.
  // Returns the job's result.
  template <typename Job>
  auto offload(Job job, CallSite site = CallSite::here()) {
    if constexpr (std::is_void_v<decltype(job())>) {
      run_job(std::move(job));
      may_wait(site);
    } else {
      std::optional<decltype(job())> result;
      run_job([&result, owned = std::move(job)]() mutable { result.emplace(owned()); });
      may_wait(site);
      return std::move(result).value();
    }
  }

  // As offload(), for a job that only computes: it has no result, and touches no file and no store.
  // Such jobs have threads of their own, so they go on while others hang on a disk.
  void compute(std::function<void()> job, CallSite site = CallSite::here()) {
    run_computation(std::move(job));
    may_wait(site);
  }

  // As offload(), on a thread that runs only such jobs, one at a time. They must not block, and so
  // never wait behind a slow disk. Only for the first reactor.
  virtual void run_on_worker(std::function<void()> job) { run_job(std::move(job)); }

  // The node's other reactors, if this is its first. Each has its own thread, scheduler, clock and
  // streams, and no disk. A fiber may use only the runtime of its own reactor, except for post().
  // See runtime/reactors.h.
  virtual std::span<Runtime* const> other_reactors() { return {}; }
  // Has this reactor run `task` soon, after the tasks that were posted before. Any reactor of the
  // node may call it. The task may wake and spawn fibers, but not yield. Does not yield.
  virtual void post(std::function<void()> task) { spawn("posted", std::move(task), CallSite{}); }

  // Ends this node: broken invariant, failed sync, disk that lies. In production the process exits
  // with the reason on standard error; in simulation only this node stops.
  [[noreturn]] virtual void halt(std::string_view reason) = 0;

  // Changes with each boot of the machine, not with a restart of the process (Linux boot_id).
  virtual std::string boot_id() = 0;
  // The CPU time that this reactor's thread has used. Zero in simulation.
  virtual Duration cpu_time() { return {}; }

  // -- Simulation only (runtime/chaos.h): all of these do nothing in production, and none yields but
  // may_wait().

  // True if the rare thing that this point offers should happen now.
  bool buggify(std::string_view point) { return chaos_ != nullptr && chaos_->strikes(point); }
  // `normal`, or something in [low, high] if the point strikes.
  template <typename T>
  T buggify(std::string_view point, T normal, T low, T high) {
    if (!buggify(point)) return normal;
    return static_cast<T>(
        chaos_->draw(point, static_cast<uint64_t>(low), static_cast<uint64_t>(high)));
  }
  Duration buggify(std::string_view point, Duration normal, Duration low, Duration high) {
    return Duration(buggify(point, normal.count(), low.count(), high.count()));
  }
  // For a function that yields and has many callers: the simulator may hold the fiber here, and
  // tells the callers apart by their `site` (runtime/call_site.h).
  void may_wait(CallSite site) {
    NoYield::check_outside();
    if (chaos_ != nullptr) scheduler().after_wait(site);
  }
  // This rare branch was taken.
  void probe(std::string_view name) { drumlin::probe(chaos_, name); }
  // For what has no Runtime, but an owner who has; null in production.
  ProbeSink* probes() const { return chaos_; }

  void spawn(std::string_view name, std::function<void()> body, CallSite site = CallSite::here()) {
    scheduler().spawn(domain(), name, std::move(body), site);
  }
  // Suspends the calling fiber. Returns early, kCancelled, if cancelled.
  Status sleep_until(Instant at, Cancellation* cancellation = nullptr,
                     CallSite site = CallSite::here()) {
    WaitQueue nobody(scheduler(), clock());
    const Wake wake = nobody.wait(at, cancellation, 0, site);
    return wake == Wake::kCancelled ? wake_status(wake) : Status();
  }
  Status sleep_for(Duration d, Cancellation* cancellation = nullptr,
                   CallSite site = CallSite::here()) {
    return sleep_until(after(clock(), d), cancellation, site);
  }

 protected:
  // As offload().
  virtual void run_job(std::function<void()> job) = 0;
  // As compute().
  virtual void run_computation(std::function<void()> job) { run_job(std::move(job)); }

  Chaos* chaos_ = nullptr;
};

}  // namespace drumlin
