import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import * as promotion from '../../sim/promotion.sim.ts'

const SEEDS = shortOrLong(2, 100)

it(`a node changes only after the hold, and never within the margin: ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(promotion, { packageName: 'fabric', seeds: SEEDS })
  assertReached(coverage, ['promoted', 'demoted'])
})
