import { runSeeds } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import * as absence from '../sim/absence.sim.ts'

it('24 seeds: pausing a process for a while drops no link', async () => {
  const { coverage } = await runSeeds(absence, { packageName: 'rhizomorph', seeds: 24 })
  expect(coverage['both away']).toBeGreaterThan(15)
  expect(coverage['one away']).toBeGreaterThan(30)
})
