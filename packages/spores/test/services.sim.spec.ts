import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import * as services from '../sim/services.sim.ts'

const SEEDS = shortOrLong(1, 100)

it(`lookups find exactly the usable instances while tiers fail: ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(services, { packageName: 'spores', seeds: SEEDS })
  assertReached(coverage, ['primary answers', 'latent answers'])
})
