// The stack of the running fiber, for a runtime that returns its pages to the operating system.
#pragma once

#include <span>

namespace drumlin {

class Fiber;

// The part of the stack that no call uses now, less a margin for the caller's next calls. Earlier,
// deeper calls may have left it in memory. REQUIRES: `fiber` is running.
std::span<char> unused_stack(const Fiber& fiber);

}  // namespace drumlin
