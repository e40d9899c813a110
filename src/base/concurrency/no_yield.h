// NoYield: marks a scope that relies on nothing else running on its reactor. Inside it, any call
// that could suspend the fiber fails a check, whether or not it would have had to wait this time.
// So the first run that reaches a wrong call finds it, without the interleaving that makes it harm.
//
//   const NoYield no_yield;  // until the end of the scope
#pragma once

#include <utility>

#include "base/check.h"

namespace drumlin {

class NoYield {
 public:
  explicit NoYield(const char* function = __builtin_FUNCTION())
      : outer_(std::exchange(innermost_, function)) {}
  ~NoYield() { innermost_ = outer_; }
  NoYield(const NoYield&) = delete;
  NoYield& operator=(const NoYield&) = delete;
  NoYield(NoYield&&) = delete;
  NoYield& operator=(NoYield&&) = delete;

  // Every function that can suspend a fiber calls this first.
  static void check_outside() {
    DRUMLIN_CHECK(innermost_ == nullptr, "a call that may yield, in a NoYield scope of ",
                  innermost_, "()");
  }
  // For a fiber of a node that halts: it never continues in its scopes, and others may run.
  static void abandon_scopes() { innermost_ = nullptr; }

 private:
  // One for each thread is enough, because no other fiber runs while it is set.
  static inline thread_local const char* innermost_ = nullptr;
  const char* outer_;
};

}  // namespace drumlin
