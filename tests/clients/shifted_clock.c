// Preloaded into a node: its wall clock is ahead by the seconds in the file $CLOCK_SHIFT, which
// holds one 64-bit number and may change while the node runs.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t* shift;

__attribute__((constructor)) static void map_shift(void) {
  const char* path = getenv("CLOCK_SHIFT");
  void* mapped = mmap(NULL, sizeof(*shift), PROT_READ, MAP_SHARED, open(path, O_RDONLY), 0);
  if (mapped == MAP_FAILED) abort();
  shift = mapped;
}

// It makes the system call itself, because dlsym() allocates, and the allocator reads the clock.
int clock_gettime(clockid_t id, struct timespec* time) {
  const int result = (int)syscall(SYS_clock_gettime, id, time);
  if (result == 0 && id == CLOCK_REALTIME && shift != NULL) time->tv_sec += *shift;
  return result;
}
