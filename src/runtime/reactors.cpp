#include "runtime/reactors.h"

#include "base/check.h"
#include "base/concurrency/no_yield.h"
#include "runtime/spans.h"

namespace drumlin {

void run_on(Runtime& here, Runtime& there, std::string_view name,
            const std::function<void()>& body) {
  NoYield::check_outside();
  if (&here == &there) return body();
  // The closures capture one pointer, so that std::function allocates nothing.
  const struct RemoteCall {
    Runtime& here;
    Runtime& there;
    std::string_view name;
    const std::function<void()>& body;
    Fiber* caller;
  } call{here, there, name, body, here.scheduler().current()};
  there.post([&call] {
    call.there.spawn(call.name, [&call] {
      span_context(*call.there.scheduler().current()) = span_context(*call.caller);
      call.body();
      call.here.post([&call] { call.here.scheduler().wake(call.caller); });
    });
  });
  here.scheduler().suspend();
}

// Shared with the task that wakes the waiter, which may run after the wait has timed out.
struct SharedSemaphore::Waiter {
  Waiter(Runtime& own, size_t n) : runtime(own), wanted(n), woken(own.scheduler(), own.clock()) {}
  Runtime& runtime;
  const size_t wanted;
  WaitQueue woken;       // only for its own reactor
  bool granted = false;  // guarded by state_
};

Status SharedSemaphore::acquire(Runtime& runtime, size_t n, Instant deadline) {
  if (n > total_) return {Code::kInvalidArgument, "more permits than there are"};
  const auto waiter = state_.with([&](State& state) -> std::shared_ptr<Waiter> {
    if (state.available < n || !state.waiting.empty()) {
      return state.waiting.emplace_back(std::make_shared<Waiter>(runtime, n));
    }
    state.available -= n;
    return nullptr;
  });
  if (waiter == nullptr) return {};
  // A destructor, so that the waiter is also withdrawn if the fiber is killed.
  struct WithdrawGuard {
    ~WithdrawGuard() {
      if (wake != Wake::kNotified) permits.withdraw(waiter);
    }
    SharedSemaphore& permits;
    const Waiter& waiter;
    Wake wake = Wake::kCancelled;
  } guard{*this, *waiter};
  guard.wake = waiter->woken.wait(deadline);
  return wake_status(guard.wake);
}

// The permits may have been granted just now. If not, later waiters may be served now.
void SharedSemaphore::withdraw(const Waiter& waiter) {
  release(state_.with([&waiter](State& state) {
    state.waiting.remove_if([&waiter](const auto& each) { return each.get() == &waiter; });
    return waiter.granted ? waiter.wanted : 0;
  }));
}

void SharedSemaphore::release(size_t n) {
  std::list<std::shared_ptr<Waiter>> granted;
  state_.with([&](State& state) {
    state.available += n;
    DRUMLIN_CHECK_LE(state.available, total_);
    while (!state.waiting.empty() && state.waiting.front()->wanted <= state.available) {
      granted.splice(granted.end(), state.waiting, state.waiting.begin());
      state.available -= granted.back()->wanted;
      granted.back()->granted = true;
    }
  });
  for (const auto& waiter : granted)
    waiter->runtime.post([waiter] { waiter->woken.notify_one(); });
}

size_t SharedSemaphore::in_use() const {
  return total_ - state_.with([](const State& state) { return state.available; });
}

}  // namespace drumlin
