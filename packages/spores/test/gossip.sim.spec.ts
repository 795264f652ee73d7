import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import * as scale from '../sim/gossip-scale.sim.ts'
import * as gossip from '../sim/gossip.sim.ts'

const SEEDS = shortOrLong(2, 40)
const [SCALE_SEED, NODES] = shortOrLong([2, 250], [1, 1_000])

it(`the gossip converges, and no live node looks dead: ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(gossip, { packageName: 'spores', firstSeed: 3, seeds: SEEDS })
  expect(Object.keys(coverage)).toEqual(expect.arrayContaining(['full mesh', 'partial mesh']))
})

it(`${NODES} nodes learn a change in under 10 rounds, with the traffic per node of 100`, () => {
  const { coverage } = scale.simulate(SCALE_SEED ?? 1)
  expect(Object.keys(coverage).join()).toContain(`${NODES} nodes`)
})
