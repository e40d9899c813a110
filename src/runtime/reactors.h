// Calls and shared permits between the reactors of a node (Runtime::other_reactors).
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string_view>

#include "base/concurrency/guarded.h"
#include "runtime/runtime.h"

namespace drumlin {

// Runs `body` in a fiber of the reactor `there`, and suspends the calling fiber of `here` until it
// has ended. So `body` may yield, and may use the caller's stack. If both are the same reactor,
// this is a plain call.
void run_on(Runtime& here, Runtime& there, std::string_view name,
            const std::function<void()>& body);

// The same for a body with a result.
template <typename Body>
auto call_on(Runtime& here, Runtime& there, std::string_view name, const Body& body) {
  if (&here == &there) return body();
  std::optional<decltype(body())> result;
  run_on(here, there, name, [&] { result.emplace(body()); });
  return std::move(result).value();
}

// Whether work should leave the first reactor although changing threads takes more CPU time in
// all. With two cores, the second is as busy as the first.
inline bool has_spare_cores(Runtime& first) {
  return first.other_reactors().size() >= 2;
}

// A Semaphore (runtime/sync.h) for the fibers of all reactors of a node. Permits are granted in
// order of arrival.
class SharedSemaphore {
 public:
  explicit SharedSemaphore(size_t permits) : total_(permits), state_(State{permits, {}}) {}

  // Takes n permits. `runtime` is that of the calling fiber. Yields only if the permits are not
  // available. kTimeout; kInvalidArgument if n exceeds the total.
  Status acquire(Runtime& runtime, size_t n, Instant deadline);
  // Does not yield.
  void release(size_t n);
  size_t in_use() const;

 private:
  struct Waiter;
  struct State {
    size_t available = 0;
    std::list<std::shared_ptr<Waiter>> waiting;
  };
  void withdraw(const Waiter& waiter);

  const size_t total_;
  Guarded<State> state_;
};

}  // namespace drumlin
