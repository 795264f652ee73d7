/*
 * Watches the memory of the Compose guest. It reclaims idle page cache, which the balloon then
 * reports to the host. It makes growing containers wait for the balloon. And it ends a lack of
 * memory that the kernel does not end by itself: without swap, the kernel keeps dropping and
 * reading the code of programs, which counts as progress, and the engine responds to nothing.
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
#include <sys/sysinfo.h>
#include <unistd.h>

#include "reclaim.h"
#include "throttle.h"

/* The cgroup below which the engine creates its containers. */
#define CONTAINERS "/sys/fs/cgroup/docker/"

/* The kernel's OOM killer is called after this many samples of thrashing in a row. */
enum { THRASHING_SAMPLES = 3 };

struct files {
  int pressure, meminfo, vmstat, sysrq, reclaim;
  /* These belong to the containers' cgroup. */
  int current, stat, high;
};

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

static uint64_t pages_in_kib(uint64_t pages) { return pages * ((uint64_t)getpagesize() / 1024); }

/* True if all tasks have waited for memory during half of the last 10 s, and memory is short. */
static int is_thrashing(const struct files *files) {
  read_text(files->pressure);
  if (field("full avg10=") < 50) return 0;
  read_text(files->meminfo);
  return field("MemAvailable:") < field("MemTotal:") / 10;
}

static void reclaim_idle_cache(const struct files *files, struct reclaim *state) {
  read_text(files->vmstat);
  const struct cache_sample sample = {
      .size = pages_in_kib(field("nr_inactive_file") + field("nr_active_file")),
      .refaulted = pages_in_kib(field("workingset_refault_file")),
  };
  const uint64_t amount = reclaim_step(state, sample);
  // EAGAIN says that the kernel has reclaimed less, since the rest is locked or dirty.
  if (amount > 0 && dprintf(files->reclaim, "%" PRIu64 "K", amount) < 0 && errno != EAGAIN) {
    give_up("reclaim", "page cache");
  }
}

static uint64_t held_by_containers(const struct files *files) {
  read_text(files->stat);
  const uint64_t cache =
      field("\ninactive_file ") + field("\nactive_file ") + field("\nslab_reclaimable ");
  read_text(files->current);
  const uint64_t used = field("");
  return used > cache ? (used - cache) / 1024 : 0;
}

static void throttle_containers(const struct files *files, struct throttle *state,
                                uint64_t seconds) {
  struct throttle_sample sample = {.seconds = seconds, .held = held_by_containers(files)};
  read_text(files->meminfo);
  sample.total = field("MemTotal:");
  sample.available = field("MemAvailable:");
  read_text(files->vmstat);
  sample.in_balloon = pages_in_kib(field("balloon_inflate") - field("balloon_deflate"));
  const uint64_t high = throttle_step(state, sample);
  const int written = high == THROTTLE_NONE ? dprintf(files->high, "max")
                                            : dprintf(files->high, "%" PRIu64 "K", high);
  if (written < 0) give_up("throttle", "the containers");
}

int main(void) {
  const struct files files = {
      .pressure = open_file("/proc/pressure/memory", O_RDONLY),
      .meminfo = open_file("/proc/meminfo", O_RDONLY),
      .vmstat = open_file("/proc/vmstat", O_RDONLY),
      .sysrq = open_file("/proc/sysrq-trigger", O_WRONLY),
      .reclaim = open_file("/sys/fs/cgroup/memory.reclaim", O_WRONLY),
      .current = open_file(CONTAINERS "memory.current", O_RDONLY),
      .stat = open_file(CONTAINERS "memory.stat", O_RDONLY),
      .high = open_file(CONTAINERS "memory.high", O_WRONLY),
  };
  struct reclaim reclaim = {0};
  struct throttle throttle = {0};
  unsigned long total = 0;
  int samples = 0;
  for (uint64_t seconds = 0;; seconds++, sleep(1)) {
    // The kernel announces no change of the balloon, and this is the cheapest way to see one.
    struct sysinfo system;
    if (sysinfo(&system) != 0) give_up("read", "its size");
    const int is_step = seconds % RECLAIM_STEP_SECONDS == 0;
    if (is_step || system.totalram != total) throttle_containers(&files, &throttle, seconds);
    // A container that waits for the balloon counts as stalled, until the balloon deflates.
    if (system.totalram > total) samples = 0;
    total = system.totalram;
    if (!is_step) continue;

    samples = is_thrashing(&files) ? samples + 1 : 0;
    if (samples == THRASHING_SAMPLES) {
      dprintf(STDOUT_FILENO, "guest: has stalled for lack of memory, and kills a process\n");
      if (write(files.sysrq, "f", 1) != 1) give_up("call", "the OOM killer");
      samples = 0;
    }
    reclaim_idle_cache(&files, &reclaim);
  }
}
