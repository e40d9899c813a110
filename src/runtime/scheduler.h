// Scheduler: stackful fibers (Boost.Context) on one reactor thread.
//
// A fiber runs until it suspends; nothing preempts it, so code between two suspension points is
// atomic with respect to all other fibers; base/concurrency/no_yield.h checks that for a scope. Ready fibers run first in, first out. Stacks have a guard
// page and are pooled. The C++ exception state is kept per fiber, so a fiber may suspend inside a
// catch block. Sanitizers are told about every switch.
//
// Every fiber belongs to a Domain (one node, in practice). Killing a domain unwinds the stacks of all
// of its fibers: suspend() throws FiberKilled, destructors run, nothing else does. Hence the rules:
//   - never suspend in a destructor or a noexcept function;
//   - `catch (...)` must rethrow; catch std::exception (FiberKilled is not one);
//   - what a fiber leaves behind must be right without code after the suspension point.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/concurrency/no_yield.h"
#include "runtime/call_site.h"

namespace drumlin {

class Fiber;
class Scheduler;

// Thrown out of suspend() when the fiber's domain is killed. Deliberately not a std::exception.
struct FiberKilled {};

// The fibers of one reactor of a node. Outlives them: kill it (Scheduler::kill) before destroying
// it.
class Domain {
 public:
  explicit Domain(std::string name) : name_(std::move(name)) {}
  // For another reactor of the node that has `first`, if one scheduler runs both, as in simulation.
  // It is a failed CHECK if a fiber of one wakes or spawns a fiber of the other, because in
  // production that is a data race.
  Domain(std::string name, const Domain& first) : name_(std::move(name)), first_(&first) {}
  ~Domain();
  Domain(const Domain&) = delete;
  Domain& operator=(const Domain&) = delete;

  const std::string& name() const { return name_; }
  size_t fibers() const { return fibers_.size(); }
  bool dying() const { return dying_; }
  // Simulation only. The observer sees the waits of all reactors of the node.
  void observe_waits(WaitObserver* observer) { observer_ = observer; }

 private:
  friend class Scheduler;
  friend class Fiber;
  friend std::string fiber_names(const Domain& domain);
  std::string name_;
  const Domain* first_ = this;
  WaitObserver* observer_ = nullptr;
  std::vector<Fiber*> fibers_;  // swap-remove; order is part of no contract but deterministic
  bool dying_ = false;
};

class Scheduler {
 public:
  struct Options {
    size_t stack_bytes = 256 * 1024;
    size_t pooled_stacks = 256;     // kept for reuse; more are unmapped as their fibers end
    size_t max_fibers = 28 * 1024;  // crowded() from here on
  };
  Scheduler() : Scheduler(Options{}) {}
  explicit Scheduler(Options options);
  ~Scheduler();
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  // Makes a fiber, ready to run after those that already are. A dying domain spawns nothing (the
  // body is dropped). `body` must let FiberKilled pass; any other exception is a failed CHECK.
  void spawn(Domain& domain, std::string_view name, std::function<void()> body,
             CallSite site = CallSite::here());

  // Runs ready fibers, and those that they make ready, until none is. Not from a fiber.
  void run_ready();
  // Runs one ready fiber. False if there was none.
  bool run_one();
  bool idle() const { return ready_.empty(); }
  // Lets the other ready fibers go first. Fibers that call it between the stages of the same work
  // run each stage one after the other, while the processor has its code and branches in its caches
  // (Larus and Parkes, "Using Cohort Scheduling to Enhance Server Performance", 2002).
  void join_cohort(CallSite site = CallSite::here()) {
    NoYield::check_outside();
    if (!idle()) yield(site);
  }

  // Unwinds and ends every fiber of the domain, which can spawn no more. The domain's first fiber is
  // unwound last, so what lives on its stack outlives all others. Not from within a fiber.
  void kill(Domain& domain);

  // Marks the domain as dying: its fibers run no more, and the running one, if it is of this domain,
  // ends at its next suspension. The reactor must kill() it soon after.
  void doom(Domain& domain) { domain.dying_ = true; }
  // For the running fiber of a doomed domain that must not end before the others, which may use what is on its stack:
  // stands still until kill() ends them all, in its order. REQUIRES: its domain is doomed.
  [[noreturn]] void await_kill();

  // The running fiber; null on the reactor's own stack (timer callbacks, event handlers).
  Fiber* current() const { return current_; }
  // Suspends the running fiber until wake(). Spurious returns do not happen: one wake, one return.
  void suspend(CallSite site = CallSite::here());
  // Makes a suspended fiber ready; waking a ready or running fiber is a programmer's error.
  void wake(Fiber* fiber);
  // Goes to the end of the ready queue.
  void yield(CallSite site = CallSite::here());
  // Lets the simulator hold the running fiber, as if it had waited at `site`. Every wait ends with
  // this, and every fiber begins with it. So a fiber that was woken or spawned may run much later,
  // and after fibers that became ready after it.
  void after_wait(CallSite site);
  // REQUIRES: current() is not null.
  const std::string& current_name() const;

  // Whether there are max_fibers of all domains. A stack and its guard page are two mappings of memory, of which
  // an operating system gives a process only so many; beyond it there is no fiber, and no going on. So whoever
  // spawns as many as others ask for (connections, requests, parts of a request) looks here before, and refuses or
  // does with fewer. spawn() itself does not.
  bool crowded() const { return fibers_ >= options_.max_fibers; }
  size_t fibers() const { return fibers_; }

  uint64_t switches() const { return switches_; }

 private:
  friend class Fiber;
  void resume(Fiber* fiber);
  void retire(Fiber* fiber);
  void check_same_reactor(const Domain& domain) const;
  Options options_;
  std::deque<Fiber*> ready_;
  std::vector<std::unique_ptr<Fiber>> pool_;
  Fiber* current_ = nullptr;
  uint64_t switches_ = 0;
  size_t fibers_ = 0;
};

// What the fibers of a domain are called but its first, for whoever waits for them: "scrub, fetch, fetch". The first few.
std::string fiber_names(const Domain& domain);

}  // namespace drumlin
