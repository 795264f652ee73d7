import { expect, it } from 'vitest'
import { adviceOf } from '../../../src/component/state/advice.ts'

it.each([
  [{ voters: 1, learners: 0 }, undefined],
  [{ voters: 1, learners: 1 }, 'mycelium witness add /mnt/nas/garden'],
  [{ voters: 2, learners: 0, pair: { mayDie: ['a'] } }, 'mycelium status'],
  [{ voters: 2, learners: 0, pair: { mayDie: ['a', 'b'] } }, 'mycelium deploy'],
  [{ voters: 1, learners: 2 }, 'mycelium members'],
  [{ voters: 3, learners: 0 }, 'mycelium deploy'],
])('the next step for %j is %s', (state, command) => {
  const advice = adviceOf({ phase: 'member', isLeader: true, message: '', ...state })
  expect(advice?.steps[0]?.[0]).toBe(command)
})

it('a machine that replaces one of two is not told to add the witness again', () => {
  const state = { phase: 'member', isLeader: false, message: '', voters: 1, learners: 1 } as const
  expect(adviceOf(state, true)?.steps[0]?.[0]).toBe('mycelium overview')
})

it.each(['forming', 'unable'])('a witness that is %s at a join is no fault', (why) => {
  const state = { phase: 'member', isLeader: false, message: '', voters: 1, learners: 1 } as const
  const advice = adviceOf({ ...state, pair: { mayDie: [], limit: { why } } })
  expect(advice?.line).toContain('gets the third vote')
})
