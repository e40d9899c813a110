/* Faults for one node, by LD_PRELOAD. The variable FAULTS names a directory, whose files are:

   failing-sync  a text; syncs of files whose path contains it fail with EIO
   slow-sync     the same, but they take a second
   disk-sync     the same, but a quarter of a second
   frozen        the same, but all changes of such files wait until this file is removed
   no-connect    outgoing connections are refused
   fstab, mounts replace the tables of the system

   Names that end with ".invalid" do not resolve, and no server is asked for them. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <mntent.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static FILE *open_fault(const char *name) {
  char path[4096];
  snprintf(path, sizeof path, "%s/%s", getenv("FAULTS"), name);
  return fopen(path, "r");
}

static int applies(const char *fault, int file) {
  char part[256] = "", link[64], path[4096] = "";
  FILE *const text = open_fault(fault);
  if (text == NULL) return 0;
  const int has_text = fgets(part, sizeof part, text) != NULL;
  fclose(text);
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  return has_text && readlink(link, path, sizeof path - 1) > 0 && strstr(path, part) != NULL;
}

static void wait_for_thaw(int file) {
  while (applies("frozen", file)) usleep(20000);
}

#define WAITS_FOR_THAW(type, name, parameters, ...)              \
  type name parameters {                                         \
    wait_for_thaw(file);                                         \
    return ((type(*) parameters)dlsym(RTLD_NEXT, #name))(__VA_ARGS__); \
  }
WAITS_FOR_THAW(ssize_t, pwrite, (int file, const void *from, size_t size, off_t at), file, from,
               size, at)
WAITS_FOR_THAW(ssize_t, pwritev, (int file, const struct iovec *from, int count, off_t at), file,
               from, count, at)
WAITS_FOR_THAW(int, ftruncate, (int file, off_t size), file, size)
WAITS_FOR_THAW(int, unlinkat, (int file, const char *name, int flags), file, name, flags)

static int sync_by(long call, int file) {
  wait_for_thaw(file);
  if (applies("slow-sync", file)) sleep(1);
  if (applies("disk-sync", file)) usleep(250000);
  if (!applies("failing-sync", file)) return (int)syscall(call, file);
  errno = EIO;
  return -1;
}

int fdatasync(int file) { return sync_by(SYS_fdatasync, file); }
int fsync(int file) { return sync_by(SYS_fsync, file); }

int connect(int socket, const struct sockaddr *address, socklen_t size) {
  FILE *const fault = open_fault("no-connect");
  if (fault == NULL) return (int)syscall(SYS_connect, socket, address, size);
  fclose(fault);
  errno = ECONNREFUSED;
  return -1;
}

FILE *setmntent(const char *path, const char *mode) {
  FILE *const own = open_fault(strrchr(path, '/') + 1);
  return own != NULL ? own : fopen(path, mode);
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **found) {
  if (name != NULL && strstr(name, ".invalid") != NULL) return EAI_NONAME;
  __typeof__(getaddrinfo) *const real = dlsym(RTLD_NEXT, "getaddrinfo");
  return real(name, service, hints, found);
}
