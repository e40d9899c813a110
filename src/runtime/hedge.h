// Hedged: hedged requests. Asks several sources for the same data in order, without waiting long
// for one that does not answer.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "runtime/runtime.h"
#include "runtime/sync.h"

namespace drumlin {

// The next source is asked when the caller needs another answer and none has arrived, and again
// after each `delay` without an answer. A slow source is not cancelled: its answer still counts.
//
// `ask` runs in fibers named `name`, which may outlive this object, so it must own what it uses and
// have a deadline. If the process has no fiber to spare, it runs in the caller's fiber.
template <typename Answer>
class Hedged {
 public:
  Hedged(Runtime& runtime, std::string_view name, size_t sources, Duration delay,
         std::function<Answer(size_t)> ask)
      : runtime_(runtime),
        name_(name),
        sources_(sources),
        delay_(delay),
        shared_(std::make_shared<Shared>(runtime, std::move(ask))) {}

  // The next answer, in the order of arrival. Empty: all sources have answered. Yields.
  std::optional<Answer> next() {
    if (taken_ == sources_) return std::nullopt;
    while (shared_->answers.empty()) {
      if (asked_ < sources_) ask(asked_++);
      if (!shared_->answers.empty()) break;
      (void)shared_->arrived.wait(asked_ < sources_ ? after(runtime_.clock(), delay_) : kNever);
    }
    ++taken_;
#pragma GCC diagnostic push
#ifndef __clang__
// GCC 16 loses track of whether a Result that was moved has a value.
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#endif
    std::optional<Answer> answer(std::move(shared_->answers.front()));
    shared_->answers.pop_front();
    return answer;
#pragma GCC diagnostic pop
  }

 private:
  struct Shared {
    Shared(Runtime& runtime, std::function<Answer(size_t)> how)
        : arrived(runtime.scheduler(), runtime.clock()), ask(std::move(how)) {}
    WaitQueue arrived;
    const std::function<Answer(size_t)> ask;
    std::deque<Answer> answers;
  };

  void ask(size_t source) {
    if (asked_ > taken_ + 1) runtime_.probe("runtime.hedged");
    auto work = [shared = shared_, source] {
      Answer answer = shared->ask(source);
      shared->answers.push_back(std::move(answer));
      shared->arrived.notify_one();
    };
    if (runtime_.scheduler().crowded()) {
      work();
    } else {
      runtime_.spawn(name_, std::move(work));
    }
  }

  Runtime& runtime_;
  const std::string_view name_;
  const size_t sources_;
  const Duration delay_;
  const std::shared_ptr<Shared> shared_;
  size_t asked_ = 0;
  size_t taken_ = 0;
};

}  // namespace drumlin
