import type { Departure } from '@mycelium/component'
import { expect, it } from 'vitest'
import { voteDuties } from '../../src/component/drain.ts'
import type { MembersView } from '../../src/core/model.ts'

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
