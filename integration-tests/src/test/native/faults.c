/*
 * Slow and full disks, and jumping clocks, for integration-tests/faults.sh. LD_PRELOAD loads this library into a node.
 *
 * The file NODE_FAULTS contains four numbers of eight bytes, which the test changes at any time: milliseconds that each
 * fsync takes longer, whether the disk is full, seconds that the clock is ahead, and milliseconds that a thread is held
 * up just before it writes a full TLS record to a socket.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { FSYNC_MILLIS, IS_FULL, AHEAD_SECONDS, SEND_MILLIS, FIELDS };

static const int64_t nothing[FIELDS];
static const volatile int64_t *faults = nothing;

__attribute__((constructor)) static void map_faults(void) {
  const char *name = getenv("NODE_FAULTS");
  int file = name == NULL ? -1 : open(name, O_RDONLY | O_CLOEXEC);
  if (file >= 0) {
    void *mapped = mmap(NULL, sizeof nothing, PROT_READ, MAP_SHARED, file, 0);
    if (mapped != MAP_FAILED) {
      faults = mapped;
    }
    close(file);
  }
}

/* The function that this library hides. */
#define REAL(name)                                  \
  ({                                                \
    static __typeof__(&name) real;                  \
    if (real == NULL) {                             \
      real = (__typeof__(&name))dlsym(RTLD_NEXT, #name); \
    }                                               \
    real;                                           \
  })

/* Waits in steps, so that a call which hangs ends with the fault. */
static void wait_for_disk(void) {
  enum { STEP_MILLIS = 100 };
  for (int64_t waited = 0, left; (left = faults[FSYNC_MILLIS] - waited) > 0; waited += STEP_MILLIS) {
    struct timespec time = {0, (left < STEP_MILLIS ? left : STEP_MILLIS) * 1000000};
    nanosleep(&time, NULL);
  }
}

/* Pipes, sockets, and the log on standard output still work. */
static int is_full(int file) {
  struct stat status;
  if (faults[IS_FULL] && file > STDERR_FILENO && fstat(file, &status) == 0 && S_ISREG(status.st_mode)) {
    errno = ENOSPC;
    return 1;
  }
  return 0;
}

int fsync(int file) {
  wait_for_disk();
  return REAL(fsync)(file);
}

int fdatasync(int file) {
  wait_for_disk();
  return REAL(fdatasync)(file);
}

static void wait_to_send(int file, size_t count) {
  enum { TLS_RECORD_BYTES = 16384 };
  struct stat status;
  int64_t millis = faults[SEND_MILLIS];
  if (millis > 0 && count >= TLS_RECORD_BYTES && fstat(file, &status) == 0 && S_ISSOCK(status.st_mode)) {
    struct timespec time = {millis / 1000, millis % 1000 * 1000000};
    nanosleep(&time, NULL);
  }
}

ssize_t write(int file, const void *bytes, size_t count) {
  wait_to_send(file, count);
  return is_full(file) ? -1 : REAL(write)(file, bytes, count);
}

ssize_t pwrite(int file, const void *bytes, size_t count, off_t at) {
  return is_full(file) ? -1 : REAL(pwrite)(file, bytes, count, at);
}

ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t at) {
  return is_full(file) ? -1 : REAL(pwrite64)(file, bytes, count, at);
}

ssize_t writev(int file, const struct iovec *parts, int count) {
  return is_full(file) ? -1 : REAL(writev)(file, parts, count);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  int result = REAL(clock_gettime)(clock, time);
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) {
    time->tv_sec += faults[AHEAD_SECONDS];
  }
  return result;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
  int result = REAL(gettimeofday)(time, zone);
  time->tv_sec += faults[AHEAD_SECONDS];
  return result;
}
