// A preloaded library that makes the files in one directory behave like those on a slow disk.
//
// As in Linux, a buffered write returns at once, and is written back after 30 s. A sync waits for
// what is unwritten of its file, and a write with O_DSYNC for its own bytes. The disk does one
// thing at a time. It is modeled for each process, and does not see io_uring or mapped files.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { FILES_MAX = 256, WRITEBACK_SECONDS = 30, FOLDER_BYTES = 1024 };

// The file SLOW_DISK_CONTROL, which the benchmark shares with all processes.
static struct control {
  double bytes_per_second, sync_seconds;
  // What the slow files have received.
  double written_bytes, syncs;
  // The start of the slow files' paths. It is empty while no file is slow.
  char folder[FOLDER_BYTES];
} * control;

static struct file {
  ino_t inode;
  double unwritten_bytes, dirty_since;
} files[FILES_MAX];
// The time at which the disk will have done all that it has been given.
static double busy_until;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

__attribute__((constructor)) static void map_control(void) {
  const char* path = getenv("SLOW_DISK_CONTROL");
  const int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
  if (fd < 0) return;
  void* mapped = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (mapped != MAP_FAILED) control = mapped;
  close(fd);
}

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

// Returns the inode of a slow file or directory, or 0 for any other descriptor.
static ino_t slow_inode(int fd) {
  struct stat status;
  char link[32], path[FOLDER_BYTES] = "";
  if (control == NULL || control->folder[0] == '\0' || fstat(fd, &status) != 0) return 0;
  if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) return 0;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) < 0) return 0;
  return strncmp(path, control->folder, strlen(control->folder)) == 0 ? status.st_ino : 0;
}

static void occupy_disk(double from, double bytes, double seconds) {
  busy_until =
      (busy_until > from ? busy_until : from) + bytes / control->bytes_per_second + seconds;
}

// Writes back what has expired, and returns the entry of a file, or a free one.
static struct file* entry_of(ino_t inode) {
  struct file *found = NULL, *spare = NULL;
  const double expired = now() - WRITEBACK_SECONDS;
  for (struct file* file = files; file < files + FILES_MAX; file++) {
    if (file->unwritten_bytes > 0 && file->dirty_since < expired) {
      occupy_disk(file->dirty_since + WRITEBACK_SECONDS, file->unwritten_bytes, 0);
      file->unwritten_bytes = 0;
    }
    if (file->unwritten_bytes == 0) spare = file;
    if (file->unwritten_bytes > 0 && file->inode == inode) found = file;
  }
  if (found) return found;
  if (spare == NULL) abort();
  *spare = (struct file){.inode = inode, .dirty_since = now()};
  return spare;
}

// Accounts for a write of `bytes`, or for a sync of the whole file, and waits as a disk would.
static void account(int fd, ssize_t bytes, bool is_sync) {
  const int error = errno;
  const ino_t inode = bytes < 0 ? 0 : slow_inode(fd);
  if (inode != 0) {
    const bool waits = is_sync || (fcntl(fd, F_GETFL) & (O_DSYNC | O_DIRECT)) != 0;
    pthread_mutex_lock(&lock);
    struct file* file = entry_of(inode);
    if (waits) occupy_disk(now(), is_sync ? file->unwritten_bytes : bytes, control->sync_seconds);
    if (!waits) file->unwritten_bytes += bytes;
    if (is_sync) file->unwritten_bytes = 0;
    control->written_bytes += bytes;
    control->syncs += waits;
    const struct timespec end = {busy_until, (busy_until - (time_t)busy_until) * 1e9};
    pthread_mutex_unlock(&lock);
    while (waits && clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) continue;
  }
  errno = error;
}

#define WRAP(type, name, is_sync, parameters, ...)    \
  type name parameters {                              \
    static __typeof__(name)* real;                    \
    if (real == NULL) real = dlsym(RTLD_NEXT, #name); \
    const type result = real(__VA_ARGS__);            \
    account(fd, result, is_sync);                     \
    return result;                                    \
  }

typedef const struct iovec* Parts;

WRAP(ssize_t, write, false, (int fd, const void* data, size_t size), fd, data, size)
WRAP(ssize_t, writev, false, (int fd, Parts parts, int count), fd, parts, count)
WRAP(ssize_t, pwrite, false, (int fd, const void* data, size_t size, off_t at), fd, data, size, at)
WRAP(ssize_t, pwrite64, false, (int fd, const void* data, size_t n, off64_t at), fd, data, n, at)
WRAP(ssize_t, pwritev, false, (int fd, Parts parts, int count, off_t at), fd, parts, count, at)
WRAP(ssize_t, pwritev64, false, (int fd, Parts parts, int count, off64_t at), fd, parts, count, at)
WRAP(int, fsync, true, (int fd), fd)
WRAP(int, fdatasync, true, (int fd), fd)
