import { expect, it } from 'vitest'
import { planRotation, type RotationFacts } from '../../../src/core/discovery/rotation-schedule.ts'

const DAY_MS = 86_400_000
const DUE: RotationFacts = {
  ...{ now: 100 * DAY_MS, rotatedAt: 10 * DAY_MS, everyDays: 90 },
  ...{ needsQuorum: false, hasWitness: false, absent: [] },
}
const waits = (words: string, isOverdue: boolean) => ({
  type: 'wait',
  why: expect.stringContaining(words) as unknown,
  remedy: expect.stringContaining('mycelium ') as unknown,
  isOverdue,
})

it.each<[Partial<RotationFacts>, object]>([
  [{}, { type: 'rotate' }],
  [{ now: DUE.now - 1 }, { type: 'idle' }],
  [{ now: 0, needsQuorum: true }, { type: 'idle' }],
  [{ absent: ['ann'], hasWitness: true }, { type: 'rotate' }],
  [{ absent: ['ann'] }, waits('ann would miss', false)],
  [{ absent: ['ann', 'bob'], now: DUE.now + DAY_MS }, waits('ann and 1 more would miss', true)],
  [{ needsQuorum: true, hasWitness: true }, waits('propose rotate', true)],
])('with %j it plans %j', (more, step) => {
  expect(planRotation({ ...DUE, ...more })).toEqual(step)
})
