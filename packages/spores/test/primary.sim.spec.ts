import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import * as primary from '../sim/primary.sim.ts'
import * as store from '../sim/store.sim.ts'

const SEEDS = shortOrLong(4, 60)

/** The rare events that the seeds must cover. */
const RARE = [
  'clock rate changed',
  'disk lost',
  'false verdict',
  'hand-over claimed',
  'leader terms',
  'lease lost: expired',
  'leases granted',
  'majority lost',
  'members: silent',
  'network: leader cut off',
  'operations answered',
  'process crashed',
  'process paused',
  'repeated and not executed',
  'restored a backup',
  'rivals in conflict',
  'session lost',
  'snapshot sent',
  'time to live granted',
  'time to live over',
  'voters changed',
  'watch compacted',
  'watch progress',
  'write unknown',
  'yielded to a larger group',
]

it(`leases are exclusive and clients see linearizability, over ${SEEDS} fault seeds`, async () => {
  const { coverage } = await runSeeds(primary, { packageName: 'spores', seeds: SEEDS })
  assertReached(coverage, RARE)
})

it(`increments count once and no key expires early, over ${SEEDS} fault seeds`, async () => {
  const { coverage } = await runSeeds(store, { packageName: 'spores', seeds: SEEDS })
  assertReached(coverage, [
    'increment: result',
    'increment: unknown',
    'key expired',
    'quota set',
    'repeated and not executed',
    'restored a backup',
    'snapshot sent',
    'timed-transact: result',
  ])
})
