#include "throttle.h"

/*
 * This much is kept from the containers. The kernel throttles them by the share of their excess, so
 * the reserve grows with their room. It stays below the margin of 80 MiB that hosts grant.
 */
enum { RESERVE_MIN = 24 << 10, RESERVE_MAX = 64 << 10, RESERVE_DIVISOR = 16 };
/* With less than this beyond the reserve, the containers cannot keep their code in the cache. */
enum { ROOM_MIN = 8 << 10 };
/* A host reads a guest's need at least every 20 s. One that grants nothing for longer has none. */
enum { PATIENCE_SECONDS = 30 };

uint64_t throttle_step(struct throttle *state, struct throttle_sample sample) {
  const uint64_t room = sample.held + sample.available;
  uint64_t reserve = RESERVE_MIN + room / RESERVE_DIVISOR;
  if (reserve > RESERVE_MAX) reserve = RESERVE_MAX;

  if (sample.available >= reserve + ROOM_MIN || sample.total > state->last_total) {
    state->relieved_at = sample.seconds;
  }
  state->last_total = sample.total;

  const int is_hopeless = sample.seconds >= state->relieved_at + PATIENCE_SECONDS;
  if (sample.in_balloon == 0 || is_hopeless) return THROTTLE_NONE;
  return room > reserve + ROOM_MIN ? room - reserve : ROOM_MIN;
}
