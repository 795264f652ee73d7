import { runSeeds } from '@mycelium/simulator'
import { searchSize } from '@mycelium/test-support/search-size'
import { expect, it } from 'vitest'
import * as pair from '../sim/pair.sim.ts'

const SEEDS = searchSize(10, 16)

/** The rare events that the seeds must cover. */
const RARE = [
  'disk suffix lost',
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

it(`one at most speaks for a third voter, and either may die, over ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(pair, { packageName: 'spores', seeds: SEEDS })
  for (const event of RARE) expect(coverage[event] ?? 0, event).toBeGreaterThan(0)
})
