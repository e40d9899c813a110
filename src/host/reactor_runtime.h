// The runtime of one reactor of a Host, and the thread for each reactor other than the first.
#pragma once

#include <future>
#include <string>
#include <thread>

#include "base/check.h"
#include "host/files/closer.h"
#include "host/net/resolver.h"
#include "host/net/sockets.h"
#include "host/pool.h"
#include "host/reactor.h"
#include "runtime/runtime.h"

namespace drumlin::host {

// The threads that work for all reactors of a Host, and outlive them.
struct SharedThreads {
  Pool& jobs;
  Pool& computations;
  Closer& closer;
};

// Has no disk.
class ReactorRuntime : public Runtime {
 public:
  // `reactor` outlives it.
  ReactorRuntime(Reactor& reactor, SharedThreads shared, NameLookup lookup);
  // Opens the reactor, too.
  Status open();

  Scheduler& scheduler() override { return reactor_.scheduler(); }
  Domain& domain() override { return domain_; }
  Clock& clock() override { return reactor_; }
  Network& network() override { return sockets_; }
  Disk& disk() override { DRUMLIN_UNREACHABLE("only a node's first reactor has a disk"); }
  const Rng& random() override { return rng_; }
  void secure_random(std::span<char> into) override;
  void run_job(std::function<void()> job) override { shared_.jobs.run(reactor_, std::move(job)); }
  void run_computation(std::function<void()> job) override {
    shared_.computations.run(reactor_, std::move(job));
  }
  void post(std::function<void()> task) override { reactor_.post(std::move(task)); }
  [[noreturn]] void halt(std::string_view reason) override;
  std::string boot_id() override { return boot_id_; }
  Duration cpu_time() override { return Reactor::cpu_time_of_this_thread(); }

 private:
  Reactor& reactor_;
  SharedThreads shared_;
  Resolver resolver_;
  Sockets sockets_;
  Rng rng_;
  std::string boot_id_;
  Domain domain_{"node"};
};

// Fibers may use the stacks of fibers on other reactors. So all reactors pause before any of them
// kills its fibers.
class ReactorThread {
 public:
  ReactorThread(size_t max_fibers, SharedThreads shared, NameLookup lookup);
  ~ReactorThread() { end(); }
  ReactorThread(const ReactorThread&) = delete;
  ReactorThread& operator=(const ReactorThread&) = delete;

  // kExhausted when out of descriptors or threads.
  Status start();
  Runtime& runtime() { return runtime_; }

  // Returns when no fiber and no task runs there any more. Idempotent.
  void pause();
  // Pauses, makes the thread kill its fibers, and joins it. Idempotent.
  void end();

 private:
  void run() noexcept;

  Reactor reactor_;
  ReactorRuntime runtime_;
  Closer& closer_;
  bool pausing_ = false;  // only for the thread
  std::promise<void> paused_;
  std::future<void> has_paused_ = paused_.get_future();
  std::promise<void> ending_;
  std::future<void> may_end_ = ending_.get_future();
  std::thread thread_;
};

}  // namespace drumlin::host
