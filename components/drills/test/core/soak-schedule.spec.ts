import { createSeededRandom } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { scheduleSoak } from '../../src/core/soak-schedule.ts'

const kinds = ['death', 'drain', 'settings', 'upgrade']
const schedule = (seed: number, count = 12, given = kinds) =>
  scheduleSoak({ count, kinds: given, once: ['upgrade'] }, createSeededRandom(seed))

it('begins with each kind once, and has one upgrade in an hour', () => {
  for (let seed = 0; seed < 50; seed++) {
    const steps = schedule(seed)
    const order = steps.map(({ kind }) => kind)
    expect(order).toHaveLength(12)
    expect(order.slice(0, 4).toSorted()).toEqual(kinds)
    expect(order.slice(4)).not.toContain('upgrade')
    for (const [at, { kind, round }] of steps.entries())
      expect(order.slice(0, at).filter((one) => one === kind)).toHaveLength(round)
  }
})

it('depends on the seed, and on nothing else', () => {
  expect(schedule(7)).toEqual(schedule(7))
  expect(schedule(7)).not.toEqual(schedule(8))
})

it('repeats the upgrade if there is no other kind, and refuses an empty list', () => {
  expect(schedule(1, 2, ['upgrade']).map(({ round }) => round)).toEqual([0, 1])
  expect(() => schedule(1, 2, [])).toThrow(RangeError)
})
