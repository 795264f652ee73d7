/*
 * Decides how much of its page cache the Compose guest gives up (ADR 138). The kernel chooses which
 * pages, the least recently used first. All sizes are in KiB.
 */
#ifndef MYCELIUM_RECLAIM_H_
#define MYCELIUM_RECLAIM_H_

#include <stdint.h>

/* The time between two steps. */
enum { RECLAIM_STEP_SECONDS = 10 };

struct cache_sample {
  uint64_t size;
  /* All that was read again since the boot, after it had been reclaimed. */
  uint64_t refaulted;
};

/* It begins as zeroes. */
struct reclaim {
  struct cache_sample last;
  /* How much stays beyond the minimum, because reclaimed pages were needed again. */
  uint64_t needed;
  /* How many steps have passed since the cache last grew fast, or lacked a page. */
  unsigned idle_steps;
};

/* Returns how much to reclaim now. */
uint64_t reclaim_step(struct reclaim *state, struct cache_sample sample);

#endif
