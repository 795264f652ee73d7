import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import * as pair from '../sim/pair.sim.ts'

const SEEDS = shortOrLong(2, 16)

/** The rare events that the seeds must cover. */
const RARE = [
  'disk suffix lost',
  'false verdict',
  'place: outcome unknown',
  'process paused',
  'record lost',
  'snapshot received',
  'snapshot to the third',
  'the follower dies',
  'the leader dies',
  'vote followed up',
  'vote freed',
]

it(`at most one node holds the witness vote, and either may fail: ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(pair, { packageName: 'spores', seeds: SEEDS })
  assertReached(coverage, RARE)
})
