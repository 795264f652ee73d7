/** Runs the simulation of placement by load, and checks that it finds known bugs. */
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { expect, test } from 'vitest'
import * as placement from '../sim/placement.sim.ts'

const SEEDS = shortOrLong(20, 300)

/** Each bug has the simulation's complaint, a file of the core, the right text and the wrong. */
const BUGS = [
  ['returns to', 'moves/load-balancer', '!(move.to in within(AWAY_MS, leftAt, unixMs))', 'true'],
  ['only shifts the load', 'moves/plan-load-moves', 'target[resource] > share - MARGIN', 'false'],
  ['because of a burst', 'moves/load-balancer', 'now - at >= FULL_MS_MIN', 'true'],
  ['twice within an hour', 'moves/load-balancer', 'within(REST_MS,', 'within(0,'],
  ['is unprotected', 'moves/load-balancer', '!vms.every(isProtected)', 'false'],
  ['is not replicated', 'moves/load-balancer', "survive === 'memory' &&", ''],
  ['the rules would undo', 'moves/plan-load-moves', 'next.from === to.node', 'false'],
  [
    'only shifts the load',
    'moves/plan-load-moves',
    'this.#after(to, amounts, 1))',
    'this.#after(to, amounts, 0))',
  ],
  ['only shifts the load', 'cpu-meter', 'hasOthers || rates.includes(undefined)', 'false'],
  ['overfills', 'moves/plan-load-moves', 'this.#layout.candidatesOf(vm)', 'vm.candidates'],
  ['stays on a busy machine', 'moves/plan-load-moves', 'cpu: 0.5', 'cpu: 5'],
] as const

test(`placement by load does not oscillate, over ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(placement, { packageName: 'vms', seeds: SEEDS })
  assertReached(coverage, [
    'an automatic move',
    'a move on request',
    'a machine returned',
    'an old machine got a guest',
    'a guest moved to its standby',
    'a guest moved to a new host',
    'a standby moved to a new host',
  ])
})

test.each(BUGS.slice(0, shortOrLong(3, Infinity)))(
  'the simulation says "%s" of a bug in %s',
  async (words, file, right, wrong) => {
    const patch = { file: `vms/src/core/${file}.ts`, right, wrong }
    const patched = (await importPatched('vms/sim/placement.sim.ts', [patch])) as typeof placement
    await expect(runSeeds(patched, { packageName: 'vms', seeds: 300 })).rejects.toMatchObject({
      code: 'ERR_SIMULATION_FAILED',
      cause: { message: expect.stringContaining(words) as string },
    })
  },
)
