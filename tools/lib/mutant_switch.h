// The run-time switch of mutant schemata (mutant_sites.py, mutant_blocks.py). Each mutation site or
// patch has a slot.
//
//   DRUMLIN_MUTANT        the slot whose mutant is active; unset: none
//   DRUMLIN_MUTANT_MARKS  a file that receives the marks of this process and its children
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

namespace mutant {

struct Marks {
  bool reached;
  bool differed;  // the mutant would have done something else than the original
};

constexpr int kSlots = 1 << 20;  // as in mutant_runs.py
alignas(4096) inline Marks marks[kSlots];

inline int read_environment() {
  if (const char* const path = std::getenv("DRUMLIN_MUTANT_MARKS")) {
    const int file = open(path, O_RDWR);
    if (file < 0 || ftruncate(file, sizeof(marks)) != 0 ||
        mmap(marks, sizeof(marks), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, file, 0) ==
            MAP_FAILED) {
      std::perror(path);
      std::abort();
    }
    close(file);
  }
  const char* const slot = std::getenv("DRUMLIN_MUTANT");
  return slot == nullptr ? 0 : std::atoi(slot);
}

// Slots count from 1. Schemata are linked first, so this is set before other static objects are.
inline const int active_slot = read_environment();

[[gnu::always_inline]] inline bool active(int slot) {
  marks[slot] = {true, true};
  return slot == active_slot;
}

[[gnu::always_inline]] inline bool choose(int slot, bool original, bool mutated) {
  marks[slot].reached = true;
  return original == mutated ? original : original != active(slot);
}

// For tools/guards, where the two marks mean that the condition was false, and that it was true.
[[gnu::always_inline]] inline bool outcome(int slot, bool value) {
  (value ? marks[slot].differed : marks[slot].reached) = true;
  return value;
}

template <typename A, typename B>
bool less(int slot, const A& a, const B& b) {
  return choose(slot, a < b, a <= b);
}
template <typename A, typename B>
bool less_equal(int slot, const A& a, const B& b) {
  return choose(slot, a <= b, a < b);
}
template <typename A, typename B>
bool greater(int slot, const A& a, const B& b) {
  return choose(slot, a > b, a >= b);
}
template <typename A, typename B>
bool greater_equal(int slot, const A& a, const B& b) {
  return choose(slot, a >= b, a > b);
}

}  // namespace mutant
