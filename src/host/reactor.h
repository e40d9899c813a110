// Reactor: the loop of a thread on which fibers run. A turn waits for events (epoll), reads the
// clocks, tells the watches, runs the posted tasks, fires the timers that are due and lets fibers
// run. Other threads may call only post().
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/status.h"
#include "host/fd.h"
#include "host/mutex.h"
#include "runtime/clock.h"
#include "runtime/scheduler.h"

namespace drumlin::host {

// Whoever wants to hear about a descriptor.
class Watch {
 public:
  // On the reactor's own stack, with epoll's event bits. May only wake fibers: no call of it may
  // unwatch or destroy a watch, since later events of the same turn may be about that one.
  virtual void ready(uint32_t events) = 0;

 protected:
  ~Watch() = default;
};

// The Clock of the runtime too: both times are read once a turn.
class Reactor final : public Clock, private Watch {
 public:
  // `max_fibers`: as in Scheduler::Options.
  explicit Reactor(size_t max_fibers);
  ~Reactor() override = default;
  Reactor(const Reactor&) = delete;
  Reactor& operator=(const Reactor&) = delete;

  // Before anything else. kExhausted when out of descriptors.
  Status open();

  Scheduler& scheduler() { return scheduler_; }
  Instant now() const override { return now_; }
  WallTime wall() const override { return wall_; }
  void arm(Timer& timer, Instant at) override;

  // Edge-triggered: `watch` hears of an event once, and must use the descriptor until it would
  // block before it waits again. Not more than one watch a descriptor; unwatch before closing it.
  Status watch(int fd, uint32_t events, Watch& watch);
  void unwatch(int fd);

  // As Runtime::post(), from any thread. Makes a system call only if the reactor is waiting.
  void post(std::function<void()> task);
  // Destroys the posted tasks that have not run.
  void drop_posted();

  static Duration cpu_time_of_this_thread();

  // One turn. Waits only if no fiber is ready, no task posted and no timer due.
  void turn();

 private:
  Duration patience() const;
  void poll();
  void read_clocks();
  void fire_due();
  bool may_wait();
  void run_posted();
  void ready(uint32_t events) override;

  Fd epoll_;
  Fd bell_;  // an eventfd that ends the wait for events
  ThreadMutex mutex_;
  std::vector<std::function<void()>> posted_ DRUMLIN_GUARDED_BY(mutex_);
  bool waiting_ DRUMLIN_GUARDED_BY(mutex_) = false;  // the next post() must ring the bell
  std::vector<std::function<void()>> running_;       // swapped with posted_, to keep its memory
  TimerHeap timers_;
  Scheduler scheduler_;
  Instant now_{};
  WallTime wall_{};
};

}  // namespace drumlin::host
