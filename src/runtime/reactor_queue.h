// ReactorQueue: passes items in order from one fiber to one fiber of another reactor.
//
// The consumer takes all items at once, and a side gets a task only while it waits. So the cost of
// changing threads is paid once for a batch, and not at all while both reactors are busy.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "base/concurrency/guarded.h"
#include "runtime/runtime.h"

namespace drumlin {

// REQUIRES: a shared_ptr owns it.
template <typename T>
class ReactorQueue : public std::enable_shared_from_this<ReactorQueue<T>> {
 public:
  ReactorQueue(Runtime& producer, Runtime& consumer, size_t max_bytes)
      : producer_(producer), consumer_(consumer), max_bytes_(max_bytes) {}

  // Adds the item, and then yields for as long as the queue is full. Returns the status of close().
  Status push(T item, size_t bytes) {
    bool wakes = false;
    bool full = false;
    Status end = state_.with([&](State& state) {
      if (!state.end.ok()) return state.end;
      state.items.push_back(std::move(item));
      state.bytes += bytes;
      wakes = std::exchange(state.consumer_waits, false);
      full = state.producer_waits = state.bytes >= max_bytes_;
      return Status();
    });
    if (wakes) wake(consumer_);
    if (!full) return end;
    (void)producer_.woken.wait();
    return state_.with([](const State& state) { return state.end; });
  }

  // Replaces `out` by all items. Yields until there is one. Returns the status of close() only
  // after the items that were pushed before it.
  Status pop_all(std::vector<T>& out) {
    out.clear();
    for (;;) {
      bool wakes = false;
      Status end = state_.with([&](State& state) {
        out.swap(state.items);
        state.bytes = 0;
        wakes = std::exchange(state.producer_waits, false);
        state.consumer_waits = out.empty() && state.end.ok();
        return out.empty() ? state.end : Status();
      });
      if (wakes) wake(producer_);
      if (!out.empty() || !end.ok()) return end;
      (void)consumer_.woken.wait();
    }
  }

  // On either reactor. Only the first call counts. Does not yield. REQUIRES: `why` is not OK.
  void close(Status why) {
    const auto [producer, consumer] = state_.with([&why](State& state) {
      if (state.end.ok()) state.end = std::move(why);
      return std::pair(std::exchange(state.producer_waits, false),
                       std::exchange(state.consumer_waits, false));
    });
    if (producer) wake(producer_);
    if (consumer) wake(consumer_);
  }

 private:
  struct Side {
    explicit Side(Runtime& own) : runtime(own), woken(own.scheduler(), own.clock()) {}
    Runtime& runtime;
    WaitQueue woken;  // only for its own reactor
  };
  // The code that clears one of the flags wakes that side.
  struct State {
    std::vector<T> items;
    size_t bytes = 0;
    bool producer_waits = false;
    bool consumer_waits = false;
    Status end;
  };

  void wake(Side& side) {
    side.runtime.post([self = this->shared_from_this(), &side] { side.woken.notify_one(); });
  }

  Side producer_;
  Side consumer_;
  const size_t max_bytes_;
  Guarded<State> state_;
};

}  // namespace drumlin
