/** Checks that the simulations find each known bug. */
import { sampleOf, shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import { AUTHORITY_BUGS } from '../sim/authority/known-bugs.ts'
import { DISCOVERY_BUGS } from '../sim/discovery/known-bugs.ts'
import { findBug } from '../sim/find-bug.ts'
import { GOSSIP_BUGS } from '../sim/gossip/known-bugs.ts'
import { KNOWN_BUGS } from '../sim/known-bugs.ts'
import { LIST_BUGS } from '../sim/lists/known-bugs.ts'
import { PAIR_BUGS } from '../sim/pair/known-bugs.ts'
import { SEED_BUGS } from '../sim/seeds/known-bugs.ts'
import { SERVICE_BUGS } from '../sim/services/known-bugs.ts'

/** The number of seeds to try when the recorded seed no longer finds a bug. */
const SEEDS = 60
const GOSSIP_SAMPLE = shortOrLong(GOSSIP_BUGS.slice(0, 5), GOSSIP_BUGS)
const TIER_SAMPLE = shortOrLong(AUTHORITY_BUGS.slice(0, 3), [...AUTHORITY_BUGS, ...SERVICE_BUGS])
/** The short form has the first bug of each simulation. */
const DISCOVERY_SAMPLE = shortOrLong(
  DISCOVERY_BUGS.filter((bug, index) => bug.simulation !== DISCOVERY_BUGS[index - 1]?.simulation),
  DISCOVERY_BUGS,
)
const SAMPLES = [...GOSSIP_SAMPLE, ...TIER_SAMPLE, ...DISCOVERY_SAMPLE]

describe(`within ${SEEDS} seeds the simulation finds`, () => {
  for (const bug of [
    ...sampleOf([...KNOWN_BUGS, ...PAIR_BUGS, ...SEED_BUGS, ...LIST_BUGS]),
    ...SAMPLES,
  ]) {
    it(bug.name, async () => {
      const atOnce = await findBug(bug, { firstSeed: bug.seed, seeds: 1 })
      const found = atOnce.seed ?? (await findBug(bug, { seeds: SEEDS })).seed
      expect(found).toBeDefined()
    })
  }
})
