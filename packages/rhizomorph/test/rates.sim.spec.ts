import { runSeeds } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { STRATEGIES } from '../src/core/link-scheduler.ts'
import * as rates from '../sim/rates.sim.ts'

it('24 seeds: a second after a link goes silent, the others run at capacity', async () => {
  const { coverage } = await runSeeds(rates, { packageName: 'rhizomorph', seeds: 24 })
  expect(Object.keys(coverage).sort()).toEqual([...STRATEGIES].sort())
})
