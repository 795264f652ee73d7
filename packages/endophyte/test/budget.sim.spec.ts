/** Runs the simulation of the time budget, and checks that it finds known bugs. */
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { expect, test } from 'vitest'
import * as budget from '../sim/budget.sim.ts'

const SEEDS = shortOrLong(5, 200)

/** Each bug has a name, a file, the right text and the wrong one. */
const BUGS = [
  [
    'a slow checkpoint lowers no limit',
    'core/checkpoint/checkpoint-budget',
    'isBlamed ? shown : rate',
    'rate',
  ],
  ['a quick one raises none', 'core/checkpoint/checkpoint-budget', 'Math.max(rate, shown)', 'rate'],
  [
    'a rate is never forgotten',
    'core/checkpoint/checkpoint-budget',
    'LIFE_MS = 1_000',
    'LIFE_MS = 1e9',
  ],
  ['a slow disk limits the pages', 'core/checkpoint/checkpoint-budget', 'lagMs - diskMs', 'lagMs'],
  [
    'queued disk requests come on top',
    'core/checkpoint/open-checkpoint',
    '- this.#load[kind] - this.#kept[kind]',
    '- this.#load[kind]',
  ],
  [
    'input waits no sooner than the vCPUs',
    'core/checkpoint/open-checkpoint',
    'LEVEL = 0.75',
    'LEVEL = 1.5',
  ],
  [
    'a guest without clients is paused',
    'checkpoint/guest-budget',
    'limitsPages: hasClients &&',
    'limitsPages:',
  ],
  [
    'the vCPUs never wait',
    'checkpoint/guest-budget',
    'limitsPages: hasClients',
    'limitsPages: false',
  ],
  ['frames never wait', 'core/network/frame-queue', 'this.isEmpty && roomBytes > 0', 'true'],
  [
    'a request waits behind an upload',
    'core/network/frame-queue',
    'queue === undefined &&',
    'false &&',
  ],
] as const

test(`output waits at most its target under any load, over ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(budget, { packageName: 'endophyte', seeds: SEEDS })
  assertReached(coverage, ['rewrite', 'read', 'write', 'upload', 'batch'])
})

test.each(BUGS.slice(0, shortOrLong(2, Infinity)))(
  'the simulation finds: %s',
  async (_, file, right, wrong) => {
    const patch = { file: `endophyte/src/${file}.ts`, right, wrong }
    const patched = (await importPatched('endophyte/sim/budget.sim.ts', [patch])) as typeof budget
    const run = runSeeds(patched, { packageName: 'endophyte', seeds: 100 })
    await expect(run).rejects.toMatchObject({ code: 'ERR_SIMULATION_FAILED' })
  },
)
