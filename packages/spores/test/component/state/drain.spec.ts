import type { Departure } from '@mycelium/component'
import { expect, it } from 'vitest'
import { freeVote, voteDuties, voteWaits } from '../../../src/component/state/drain.ts'
import type { MembersView } from '../../../src/core/protocol/model.ts'

/** Returns what three voters, none of which lags, need when `b` goes. */
function votes({ full = '' }) {
  const members = ['a', 'b', 'c'].map((node) => ({ node, role: 'voter', lag: 0 }))
  const view = { members, leader: 'a' } as unknown as MembersView
  return voteDuties(view, {}, { node: 'b' } as Departure, (node) => node === full)
}

it('a voter with a full disk has no vote, and gets none by waiting', () => {
  const loss = { fix: 'see to the disk of c, which is full or faulty' }
  expect(votes({ full: 'c' })).toMatchObject([
    { needed: 2, holders: ['a', 'b'], candidates: ['a', 'b'], loss },
  ])
})

it('a leader that goes all of a sudden hands nothing over, and no learner gets its vote', () => {
  const members = [
    { node: 'a', role: 'voter', lag: 0 },
    { node: 'b', role: 'learner', lag: 0 },
  ]
  const view = { members, leader: 'a' } as unknown as MembersView
  expect(voteDuties(view, {}, { node: 'a', isSudden: true } as Departure, undefined)).toMatchObject(
    [{ needed: 1, holders: ['a'], candidates: [] }],
  )
})

it.each([
  [{ why: 'alone', node: 'a' }, 0],
  [{ why: 'silent', node: 'b' }, 0],
  [{ why: 'forming', node: 'a', unreachable: 'b' }, 0],
  [{ why: 'alone', node: 'b' }, 1],
  [{ why: 'catching-up', node: 'a' }, 1],
])('the resume of a waits for its own vote, and never for a dead machine: %o', (limit, count) => {
  const view = { members: [{ node: 'a', role: 'voter' }] } as unknown as MembersView
  const pair = { mayDie: [], limit } as never
  expect(voteWaits(view, { pair }, { node: 'a' } as Departure)).toHaveLength(count)
})

it.each([
  [undefined, {}],
  [{ why: 'catching-up', node: 'a' }, { waits: [expect.stringContaining('a is catching up')] }],
  [{ why: 'alone', node: 'a' }, { problems: [expect.stringContaining('only a can return')] }],
  [{ why: 'place-away', node: 'a' }, { problems: [expect.stringContaining('may be unable')] }],
])('a shutdown waits for a free vote only while one can come: %o', (limit, progress) => {
  const [pair, done] = [{ mayDie: [], limit } as never, { waits: [], problems: [] }]
  expect(freeVote({ pair }, { phase: 'flush', scope: 'network' })).toEqual({ ...done, ...progress })
  expect(freeVote({ pair }, { phase: 'stop', scope: 'network' })).toEqual(done)
})
