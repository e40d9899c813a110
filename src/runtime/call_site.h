// CallSite: the place in the source at which a fiber waits. The simulator chooses by it which
// fibers to hold (sim/runtime/holds.h); production only passes it along.
//
// A function that waits takes `CallSite site = CallSite::here()`, which names its caller. A site
// has no line number, so that plans survive edits and mean the same with every compiler.
#pragma once

namespace drumlin {

struct CallSite {
  static constexpr CallSite here(const char* file = __builtin_FILE(),
                                 const char* function = __builtin_FUNCTION()) {
    return {file, function};
  }
  const char* file = nullptr;  // null: not a place at which a fiber may be held
  const char* function = nullptr;
};

class WaitObserver {
 public:
  virtual ~WaitObserver() = default;
  // Called on a fiber whose wait at `site` has ended. May suspend it, which makes the wait longer.
  virtual void after_wait(CallSite site) = 0;
};

}  // namespace drumlin
