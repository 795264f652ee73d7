import { createSeededRandom } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { LogBehindError, MemoryStorage, RawNode } from '../../src/index.ts'

/**
 * Returns the commit index after a heartbeat, for a follower in term 2 with entry 2 of that term.
 */
function commitAfter(heartbeat: { readonly term: number; readonly commit: number }): number {
  const others = { votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false }
  const membership = { voters: ['a', 'b', 'c'], ...others }
  const data = new Uint8Array()
  const storage = new MemoryStorage({ snapshot: { id: { term: 1, index: 1 }, membership, data } })
  storage.persist({
    hardState: { term: 2, vote: 'a', commit: 1 },
    entries: [{ term: 2, index: 2, kind: 'normal', data }],
  })
  const node = new RawNode('a', { random: createSeededRandom(1) }, { storage })
  node.step({ type: 'heartbeat', from: 'b', to: 'a', round: 1, ...heartbeat })
  return node.commit
}

it('a follower notices that it lacks entries which it has acknowledged', () => {
  expect(commitAfter({ term: 2, commit: 2 })).toBe(2)
  expect(() => commitAfter({ term: 2, commit: 3 })).toThrow(LogBehindError)
})

it('a follower does not commit its own entries in place of those of a term it has lost', () => {
  expect(commitAfter({ term: 3, commit: 0 })).toBe(1)
  expect(() => commitAfter({ term: 3, commit: 2 })).toThrow(LogBehindError)
})

it('a heartbeat from a stale leader is ignored', () => {
  expect(commitAfter({ term: 1, commit: 3 })).toBe(1)
})
