import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { expect, it } from 'vitest'
import * as simulation from '../../../sim/guarded-change.sim.ts'
import { STEPS } from '../../../src/constants.ts'

const MACHINE = 'compose/src/core/updates/guarded-change.ts'
const DRIVER = 'compose/src/component/updates/drive.ts'

it('ends in one of the two versions, and says which, wherever power fails', async () => {
  const seeds = { packageName: 'compose', seeds: shortOrLong(500, 20_000) }
  const { coverage } = await runSeeds(simulation, seeds)
  const outcomes = ['not-started', 'returned', 'rolled-back', 'stuck', 'updated']
  expect(Object.keys(coverage).sort()).toEqual(
    [...outcomes, ...STEPS.map((step) => `power fails in ${step}`)].sort(),
  )
})

it.each([
  [
    'a step runs before its start is stored',
    /snapshot has the new version/,
    [DRIVER, 'await effects.save(change)\n    if', 'if'],
  ],
  ['a stale snapshot is used', /is stale/, [MACHINE, 'ageMs > SNAPSHOT_AGE_MS_MAX', 'false']],
  [
    'data is dropped unasked',
    /without permission/,
    [MACHINE, '!change.baseline?.mayDropData', 'false'],
  ],
  ['hours of data are dropped', /too much data/, [MACHINE, 'ageMs > DROPPED_MS_MAX', 'false']],
  [
    'a return is not judged',
    /counts as well/,
    [
      MACHINE,
      "goTo({ ...change, undoneBy: 'return' }, 'judge-return')",
      "endAs(change, 'returned')",
    ],
  ],
  [
    'services fail during their boot',
    /judged to have failed/,
    ['compose/src/core/updates/judgement.ts', 'isAwaitingBoot(service)', 'false'],
  ],
] as const)('finds the bug that %s', async (_, foundAs, [file, right, wrong]) => {
  const patches = [{ file, right, wrong }]
  const patched = await importPatched('compose/sim/guarded-change.sim.ts', patches)
  const search = async (): Promise<void> => {
    for (let seed = 1; seed <= 2_000; seed++) await (patched as typeof simulation).simulate(seed)
  }
  await expect(search()).rejects.toThrow(foundAs)
})
