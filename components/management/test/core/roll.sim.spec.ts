import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import { CORE, type Core, name, simulate } from '../../sim/roll.sim.ts'

const SEEDS = { packageName: 'management', seeds: shortOrLong(100, 5_000) }

it('rolls one machine at a time, whatever is killed', async () => {
  const { coverage } = await runSeeds({ name, simulate }, SEEDS)
  expect(Object.keys(coverage).sort()).toEqual([
    'a machine catches up',
    'a machine does not come back',
    'a step needs no restart',
    'a try is undone',
    'a try passes',
    'manager killed between turn and step',
    'power cut in a try',
  ])
})

const { nextRollMove: next } = CORE
const BUGS: readonly (readonly [bug: string, foundAs: RegExp, Partial<Core>])[] = [
  ['a try is not spent before it begins', /is repeated/, { spendTry: (ledger) => ledger }],
  [
    'a stop is ignored',
    /second machine/,
    { nextRollMove: (roll, view) => next({ ...roll, stop: undefined }, view) },
  ],
  [
    'the outcome of an earlier try ends a step',
    /second machine|at once|does not reach/,
    {
      nextRollMove: (roll, view) => {
        const id = view.machines.find((one) => one.node === roll.step?.node)?.report?.lastTry?.id
        return next(roll.step && id ? { ...roll, step: { ...roll.step, id } } : roll, view)
      },
    },
  ],
  [
    'a turn without a step is kept',
    /rest/,
    { nextRollMove: (roll, view) => next(roll, roll.step ? view : { ...view, turn: undefined }) },
  ],
  [
    'a step without its turn waits',
    /rest/,
    { nextRollMove: (roll, view) => next(roll, { ...view, turn: view.turn ?? roll.step?.node }) },
  ],
  [
    'the roll begins before the machines have reported',
    /out of order/,
    { nextRollMove: (roll, view) => next(roll, { ...view, awaitsReports: false }) },
  ],
]

it.each(BUGS)('finds the bug that %s', (_bug, foundAs, change) => {
  expect(() => {
    for (let seed = 1; seed <= 5_000; seed++) simulate(seed, { ...CORE, ...change })
  }).toThrow(foundAs)
})
