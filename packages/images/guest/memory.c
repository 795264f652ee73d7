/*
 * Watches the memory of the Compose guest. It reclaims idle page cache, which the balloon then
 * reports to the host. And it ends a lack of memory that the kernel does not end by itself: without
 * swap, the kernel keeps dropping and reading the code of programs, which counts as progress, and
 * the engine responds to nothing.
 *
 * It is no script, because starting a process changes many pages, which all go to the standbys.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "reclaim.h"

/* The kernel's OOM killer is called after this many samples of thrashing in a row. */
enum { THRASHING_SAMPLES = 3 };

/* It holds any of the files that are read. The largest, /proc/vmstat, has about 4 KiB. */
static char text[16384];

static void give_up(const char *doing, const char *what) {
  dprintf(STDOUT_FILENO, "guest: no longer watches its memory: cannot %s %s: %m\n", doing, what);
  exit(1);
}

static int open_file(const char *path, int flags) {
  const int fd = open(path, flags | O_CLOEXEC);
  if (fd < 0) give_up("open", path);
  return fd;
}

static void read_text(int fd) {
  size_t length = 0;
  for (ssize_t count = 1; count > 0; length += (size_t)count) {
    count = pread(fd, text + length, sizeof text - 1 - length, (off_t)length);
    if (count < 0) give_up("read", "its counters");
  }
  text[length] = '\0';
}

/* Returns the whole number that follows `name` in the text that was read last. */
static uint64_t field(const char *name) {
  const char *found = strstr(text, name);
  errno = ENOENT;
  if (found == NULL) give_up("find", name);
  return strtoull(found + strlen(name), NULL, 10);
}

/* True if all tasks have waited for memory during half of the last 10 s, and memory is short. */
static int is_thrashing(int pressure, int meminfo) {
  read_text(pressure);
  if (field("full avg10=") < 50) return 0;
  read_text(meminfo);
  return field("MemAvailable:") < field("MemTotal:") / 10;
}

static struct cache_sample sample_cache(int vmstat) {
  const uint64_t page = (uint64_t)getpagesize() / 1024;
  read_text(vmstat);
  return (struct cache_sample){
      .size = page * (field("nr_inactive_file") + field("nr_active_file")),
      .refaulted = page * field("workingset_refault_file"),
  };
}

int main(void) {
  const int pressure = open_file("/proc/pressure/memory", O_RDONLY);
  const int meminfo = open_file("/proc/meminfo", O_RDONLY);
  const int vmstat = open_file("/proc/vmstat", O_RDONLY);
  const int sysrq = open_file("/proc/sysrq-trigger", O_WRONLY);
  const int reclaimer = open_file("/sys/fs/cgroup/memory.reclaim", O_WRONLY);
  struct reclaim reclaim = {0};
  for (int samples = 0;; sleep(RECLAIM_STEP_SECONDS)) {
    samples = is_thrashing(pressure, meminfo) ? samples + 1 : 0;
    if (samples == THRASHING_SAMPLES) {
      dprintf(STDOUT_FILENO, "guest: has stalled for lack of memory, and kills a process\n");
      if (write(sysrq, "f", 1) != 1) give_up("call", "the OOM killer");
      samples = 0;
    }
    const uint64_t amount = reclaim_step(&reclaim, sample_cache(vmstat));
    // EAGAIN says that the kernel has reclaimed less, since the rest is locked or dirty.
    if (amount > 0 && dprintf(reclaimer, "%" PRIu64 "K", amount) < 0 && errno != EAGAIN) {
      give_up("reclaim", "page cache");
    }
  }
}
