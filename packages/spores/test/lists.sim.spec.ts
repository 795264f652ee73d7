import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import * as lists from '../sim/lists.sim.ts'

const SEEDS = shortOrLong(6, 60)

/** The events that the seeds must cover. */
const RARE = [
  'learner removed',
  'none added, none left',
  'none added, some left',
  'one of three voters failed',
  'shrunk to one',
  'some added, none left',
  'some added, some left',
  'voter removed',
]

it(`whoever waits for ready() before the next stop loses nothing: ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(lists, { packageName: 'spores', seeds: SEEDS })
  assertReached(coverage, RARE)
})
