/*
 * Runs ../../guest/reclaim.c against a model of a page cache, and prints the cache's size and all
 * refaults after each step, in MiB. The arguments are STEPS HOT_MIB PERIOD COLD_MIB GROWTH_MIB. The
 * hot files are read in every PERIODth step, and the kernel reclaims the cold ones first.
 */
#include <stdio.h>
#include <stdlib.h>

#include "../../guest/reclaim.h"

int main(int count, char **arguments) {
  if (count != 6) return 2;
  const int steps = atoi(arguments[1]), period = atoi(arguments[3]);
  const uint64_t needed = 1024 * strtoull(arguments[2], NULL, 10);
  uint64_t hot = needed, cold = 1024 * strtoull(arguments[4], NULL, 10), refaulted = 0;
  struct reclaim state = {0};
  for (int step = 0; step < steps; step++) {
    cold += 1024 * strtoull(arguments[5], NULL, 10);
    if (step % period == 0) {
      refaulted += needed - hot;
      hot = needed;
    }
    const uint64_t amount = reclaim_step(&state, (struct cache_sample){hot + cold, refaulted});
    const uint64_t of_cold = amount < cold ? amount : cold;
    cold -= of_cold;
    hot -= amount - of_cold;
    printf("%u %u\n", (unsigned)((hot + cold) / 1024), (unsigned)(refaulted / 1024));
  }
}
