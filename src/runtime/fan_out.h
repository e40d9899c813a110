// fan_out: the same step for many parts of one request, several at once.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include <algorithm>
#include <memory>
#include <vector>
#include "runtime/runtime.h"

namespace drumlin {

// Runs step(0) to step(n - 1), each once, at most `most` at a time, and returns when all have ended. They begin in
// order. The calling fiber takes part, the others are new ones named `name`; where the process has as many fibers as
// it can carry (Scheduler::crowded), there are fewer, at worst none: slower, but done. Yields, and so may `step`,
// which waits for nothing without a deadline. When the domain is killed the caller's stack may be unwound before a
// step's: let `step` own what its destructors touch.
void fan_out(Runtime& runtime, std::string_view name, size_t n, size_t most,
             std::function<void(size_t)> step);

// As fan_out() without a limit, for steps that rarely wait. The calling fiber runs them in a row,
// so their results stay in the processor's cache. Other fibers help only once a step waits. `name`
// must be a literal.
void fan_out_lazily(Runtime& runtime, std::string_view name, size_t n,
                    std::function<void(size_t)> step);

// As fan_out(), for steps that return a Status or Result: all of these, in order.
template <typename Step>
auto results_of(Runtime& runtime, std::string_view name, size_t n, size_t most, Step step) {
  using Each = decltype(step(size_t{0}));
  const auto out = std::make_shared<std::vector<Each>>(n, Status(Code::kCancelled));
  fan_out(runtime, name, n, most, [out, step](size_t i) { (*out)[i] = step(i); });
  return std::move(*out);
}

inline Status first_failure(const std::vector<Status>& results) {
  const auto failed = std::ranges::find_if_not(results, &Status::ok);
  return failed == results.end() ? Status() : *failed;
}

}  // namespace drumlin
