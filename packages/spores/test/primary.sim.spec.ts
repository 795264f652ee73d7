import { runSeeds } from '@mycelium/simulator'
import { searchSize } from '@mycelium/test-support/search-size'
import { expect, it } from 'vitest'
import * as primary from '../sim/primary.sim.ts'

const SEEDS = searchSize(24, 60)

/** The rare events that the seeds must cover. */
const RARE = [
  'clock rate changed',
  'disk lost',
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
  'session lost',
  'snapshot sent',
  'time to live granted',
  'time to live over',
  'voters changed',
  'watch compacted',
  'watch progress',
  'write unknown',
]

it(`at most one acts and clients see one copy, over ${SEEDS} seeds of faults`, async () => {
  const { coverage } = await runSeeds(primary, { packageName: 'spores', seeds: SEEDS })
  for (const event of RARE) expect(coverage[event] ?? 0, event).toBeGreaterThan(0)
})
