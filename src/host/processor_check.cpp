// Ends the program with a message, before any other code of it runs, if the processor lacks
// instructions that the build uses. This file is compiled without them.
#include <unistd.h>

#include <cstdio>

#if defined(__aarch64__)
#include <sys/auxv.h>
#endif

namespace {

// Null if nothing is missing.
const char* missing_instructions() {
#if defined(__x86_64__)
  __builtin_cpu_init();
  if (!__builtin_cpu_supports("sse4.2") || !__builtin_cpu_supports("sse4.1") ||
      !__builtin_cpu_supports("ssse3") || !__builtin_cpu_supports("popcnt")) {
    return "x86-64-v2 (SSE4.2 and POPCNT)";
  }
#elif defined(__aarch64__)
  if ((getauxval(AT_HWCAP) & HWCAP_CRC32) == 0) return "the CRC32 instructions of ARMv8";
#endif
  return nullptr;
}

// 101 is the first priority that a program may use.
__attribute__((constructor(101))) void check_processor() {
  const char* const missing = missing_instructions();
  if (missing == nullptr) return;
  (void)std::fprintf(stderr,
                     "drumlin: this processor lacks %s. In a virtual machine, choose the CPU type "
                     "\"host\"\n",
                     missing);
  _exit(1);
}

}  // namespace
