import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import { CORE, type Core, name, simulate } from '../../sim/slots.sim.ts'

const SEEDS = { packageName: 'management', seeds: shortOrLong(100, 5_000) }

it('keeps a slot for as long as a process runs from it, and no longer', async () => {
  const { coverage } = await runSeeds({ name, simulate }, SEEDS)
  expect(Object.keys(coverage).sort()).toEqual([
    'a host keeps an old slot',
    'a host outlives a failed try',
    'a slot is removed',
  ])
})

const BUGS: readonly (readonly [bug: string, foundAs: RegExp, Partial<Core>])[] = [
  ['processes are not looked at', /a process has lost/, { isSlotInUse: () => false }],
  [
    'only the executable of a process is looked at, and not its script',
    /a process has lost/,
    { isSlotInUse: (id, lines) => lines.some((line) => line.split('\0')[0]?.includes(id)) },
  ],
  ['any process keeps all slots', /stays/, { isSlotInUse: (_, lines) => lines.length > 0 }],
]

it.each(BUGS)('finds the bug that %s', (_bug, foundAs, change) => {
  expect(() => {
    for (let seed = 1; seed <= 100; seed++) simulate(seed, { ...CORE, ...change })
  }).toThrow(foundAs)
})
