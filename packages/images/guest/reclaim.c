#include "reclaim.h"

/* This much always stays, which is enough for the programs of a small service. */
enum { KEPT_MIN = 12 << 10 };
/* Growth or refaults beyond these, in one step, show that the cache is in use. */
enum { GROWTH_MAX = 4 << 10, REFAULTS_MAX = 256 };
/* A cache is idle after a minute without either. */
enum { IDLE_STEPS_MIN = 60 / RECLAIM_STEP_SECONDS };
/* The first step takes 1/32 of the excess, so that it costs little if all of it was in use. */
enum { DOUBLINGS = 5 };
/* A smaller excess is not worth the checkpoint that reclaiming it would fill. */
enum { EXCESS_MIN = 2 << 10 };
/* What was needed is forgotten by this fraction in each step, and so by half in half an hour. */
enum { FORGETTING_DIVISOR = 256 };

uint64_t reclaim_step(struct reclaim *state, struct cache_sample sample) {
  const uint64_t refaults = sample.refaulted - state->last.refaulted;
  const int is_used = refaults > REFAULTS_MAX || sample.size > state->last.size + GROWTH_MAX;
  state->last = sample;

  state->needed -= (state->needed + FORGETTING_DIVISOR - 1) / FORGETTING_DIVISOR;
  state->needed += 2 * refaults;
  if (state->needed > sample.size) state->needed = sample.size;

  if (is_used)
    state->idle_steps = 0;
  else if (state->idle_steps < IDLE_STEPS_MIN + DOUBLINGS)
    state->idle_steps++;

  const uint64_t kept = KEPT_MIN + state->needed;
  if (state->idle_steps < IDLE_STEPS_MIN || sample.size < kept + EXCESS_MIN) return 0;
  return (sample.size - kept) >> (IDLE_STEPS_MIN + DOUBLINGS - state->idle_steps);
}
