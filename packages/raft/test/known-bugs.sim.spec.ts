import { sampleOf } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import { findBug } from '../sim/find-bug.ts'
import { KNOWN_BUGS } from '../sim/known-bugs.ts'

/** The number of seeds that CI runs. */
const SEEDS = 200

describe(`within ${SEEDS} seeds the simulation finds`, () => {
  for (const bug of sampleOf(KNOWN_BUGS)) {
    it(bug.name, async () => {
      // Try the recorded seed first, and the others in case the simulation has changed.
      const atOnce = await findBug(bug, { firstSeed: bug.seed, seeds: 1 })
      const found = atOnce.seed ?? (await findBug(bug, { seeds: SEEDS })).seed
      expect(found).toBeDefined()
    })
  }
})
