#include "runtime/fan_out.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "runtime/sync.h"

namespace drumlin {
namespace {

// Of all its fibers; the caller's may be unwound before the others.
struct Shared {
  Shared(Runtime& runtime, size_t steps, std::function<void(size_t)> what)
      : running(runtime.scheduler(), runtime.clock()), n(steps), step(std::move(what)) {}
  // A fiber that finds no step left is not waited for.
  void work() {
    running.add();
    while (next < n)
      step(next++);
    running.done();
  }
  WaitGroup running;
  const size_t n;
  const std::function<void(size_t)> step;
  size_t next = 0;
};

// For `workers` in all, of which the calling fiber is one.
void spawn_workers(Runtime& runtime, std::string_view name, size_t workers,
                   const std::shared_ptr<Shared>& shared, CallSite site = CallSite::here()) {
  const bool alone = runtime.buggify("runtime.no_fan_out");
  for (size_t i = 1; i < workers && !alone && !runtime.scheduler().crowded(); ++i)
    runtime.spawn(
        name, [shared] { shared->work(); }, site);
}

}  // namespace

void fan_out(Runtime& runtime, std::string_view name, size_t n, size_t most,
             std::function<void(size_t)> step) {
  const auto shared = std::make_shared<Shared>(runtime, n, std::move(step));
  spawn_workers(runtime, name, std::min(most, n), shared);
  shared->work();
  (void)shared->running.wait();
}

void fan_out_lazily(Runtime& runtime, std::string_view name, size_t n,
                    std::function<void(size_t)> step) {
  const auto shared = std::make_shared<Shared>(runtime, n, std::move(step));
  if (n > 1 && !runtime.scheduler().crowded()) {
    runtime.spawn(name, [&runtime, name, shared] {
      spawn_workers(runtime, name, shared->n - shared->next, shared);
      shared->work();
    });
  }
  shared->work();
  (void)shared->running.wait();
}

}  // namespace drumlin
