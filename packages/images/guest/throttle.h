/*
 * Decides how much memory the containers of the Compose guest may use before they must wait for the
 * balloon to deflate (ADR 139). Without that wait, a fast allocation would meet the OOM killer
 * before the host has noticed it. All sizes are in KiB.
 */
#ifndef MYCELIUM_THROTTLE_H_
#define MYCELIUM_THROTTLE_H_

#include <stdint.h>

/* The result of a step in which the containers are not throttled. */
#define THROTTLE_NONE UINT64_MAX

struct throttle_sample {
  uint64_t seconds;
  uint64_t total;
  uint64_t available;
  uint64_t in_balloon;
  /* What the containers use and the kernel cannot reclaim. */
  uint64_t held;
};

/* It begins as zeroes. */
struct throttle {
  uint64_t last_total;
  /* When the guest last had room, or got more memory. */
  uint64_t relieved_at;
};

/* Returns the use above which the kernel shall throttle the containers. */
uint64_t throttle_step(struct throttle *state, struct throttle_sample sample);

#endif
