/* Faults that tests give a node by LD_PRELOAD, chosen by environment variables:

   AHEAD_S=600      the wall clock is ahead by 600 seconds
   KILL_IN_WRITE=F  once the file F exists, half of the next batch of the log is written, and the
                    process is killed
   KILL_IN_SYNC=F   once the file F exists, the process is killed in its next fsync() */
#define _GNU_SOURCE
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now) {
  const char *ahead = getenv("AHEAD_S");
  const long failed = syscall(SYS_clock_gettime, clock, now);
  if (!failed && ahead != NULL && clock == CLOCK_REALTIME) now->tv_sec += atol(ahead);
  return (int)failed;
}

int fsync(int file) {
  const char *trigger = getenv("KILL_IN_SYNC");
  if (trigger != NULL && access(trigger, F_OK) == 0) raise(SIGKILL);
  return (int)syscall(SYS_fsync, file);
}

static void kill_in_batch(int file, const void *bytes, size_t size, off_t offset) {
  const char *trigger = getenv("KILL_IN_WRITE");
  const int batch = size > 4 && memcmp(bytes, "DrW1", 4) == 0;
  if (!batch || trigger == NULL || access(trigger, F_OK) != 0) return;
  syscall(SYS_pwrite64, file, bytes, size / 2, offset);
  raise(SIGKILL);
}

ssize_t pwrite(int file, const void *bytes, size_t size, off_t offset) {
  kill_in_batch(file, bytes, size, offset);
  return syscall(SYS_pwrite64, file, bytes, size, offset);
}

ssize_t pwrite64(int file, const void *bytes, size_t size, off_t offset) {
  return pwrite(file, bytes, size, offset);
}

/* Later releases write a batch in pieces. Half of the first one is written. */
ssize_t pwritev(int file, const struct iovec *pieces, int count, off_t offset) {
  if (count > 0) kill_in_batch(file, pieces[0].iov_base, pieces[0].iov_len, offset);
  return syscall(SYS_pwritev, file, pieces, count, offset, 0);
}

ssize_t pwritev64(int file, const struct iovec *pieces, int count, off_t offset) {
  return pwritev(file, pieces, count, offset);
}
