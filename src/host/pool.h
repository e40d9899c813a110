// Pool: threads for what would block the reactor. A fiber hands in a job and is suspended until the
// job has ended; the way there and back costs 10 to 15 us.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "host/mutex.h"
#include "host/reactor.h"

namespace drumlin::host {

class Pool {
 public:
  Pool(Reactor& reactor, std::string name, size_t threads);
  ~Pool();
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  // Starts the threads. kExhausted when out of threads.
  Status start();

  // Waits for running jobs and drops those not begun; their fibers never return from run(). Must
  // come before the kill of any fiber inside run(): jobs refer to its stack. Idempotent.
  void stop();

  // On a fiber of `caller`, or of the pool's own reactor. Jobs begin in the order of arrival.
  // `work` must not throw.
  void run(Reactor& caller, std::function<void()> work);
  void run(std::function<void()> work) { run(reactor_, std::move(work)); }

  // The same for a call with an answer.
  template <typename Call>
  auto ask(Call call) -> decltype(call()) {
    std::optional<decltype(call())> answer;
    run([&] { answer.emplace(call()); });
    return std::move(*answer);
  }

 private:
  // On the stack of the fiber that waits for it.
  struct Job {
    std::function<void()> work;
    Reactor& caller;
    Fiber* fiber;
  };

  void work() noexcept;
  Job* take();

  Reactor& reactor_;
  const std::string name_;
  const size_t size_;
  std::vector<std::thread> threads_;

  ThreadMutex mutex_;
  ThreadCondition arrived_;
  std::deque<Job*> queue_ DRUMLIN_GUARDED_BY(mutex_);
  bool stopping_ DRUMLIN_GUARDED_BY(mutex_) = false;
};

}  // namespace drumlin::host
