import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import * as seeds from '../sim/seeds.sim.ts'

const SEEDS = shortOrLong(8, 200)

it(`nodes find each other and their keys through a faulty witness: ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(seeds, { packageName: 'spores', seeds: SEEDS })
  assertReached(coverage, ['key is fetched', 'two groups move', 'witness loses its files'])
})
