/*
 * Runs ../../guest/throttle.c. Each line of input is a sample: SECONDS TOTAL AVAILABLE IN_BALLOON
 * HELD. Each line of output is the resulting limit, or "none". All sizes are in MiB.
 */
#include <stdio.h>

#include "../../guest/throttle.h"

int main(void) {
  struct throttle state = {0};
  unsigned seconds, total, available, in_balloon, held;
  while (scanf("%u %u %u %u %u", &seconds, &total, &available, &in_balloon, &held) == 5) {
    const uint64_t high =
        throttle_step(&state, (struct throttle_sample){seconds, total << 10, available << 10,
                                                       in_balloon << 10, held << 10});
    if (high == THROTTLE_NONE)
      puts("none");
    else
      printf("%u\n", (unsigned)(high >> 10));
  }
}
