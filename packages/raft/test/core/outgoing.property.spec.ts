import * as fc from 'fast-check'
import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { Outgoing } from '../../src/core/outgoing.ts'
import {
  type Entry,
  MemoryStorage,
  type Message,
  type MessageOf,
  RawNode,
} from '../../src/index.ts'
import { bytes, startOf } from '../member-group.ts'

const head = { from: 'a', to: 'b', term: 2 }

function entriesOf(first: number, count: number): Entry[] {
  return Array.from({ length: count }, (_, at) => {
    return { term: 2, index: first + at, kind: 'normal', data: bytes(`${first + at}`) }
  })
}

function append(after: number, count: number, commit: number): MessageOf<'append'> {
  const previous = { term: after === 1 ? 1 : 2, index: after }
  return { ...head, type: 'append', previous, entries: entriesOf(after + 1, count), commit }
}

function joined(messages: readonly Message[], appendBytesMax = 2 ** 20): readonly Message[] {
  const outgoing = new Outgoing(appendBytesMax)
  for (const message of messages) outgoing.add(message)
  return outgoing.take().flatMap(([, all]) => all)
}

/** Returns a follower's state after these messages, and its last response. */
function follow(messages: readonly Message[]): unknown {
  const storage = new MemoryStorage({ snapshot: startOf(['a', 'b', 'c']) })
  const node = new RawNode('b', { random: createSeededRandom(1) }, { storage })
  const said: Message[] = []
  for (const message of messages) {
    node.step(message)
    while (node.hasReady) {
      const ready = node.ready()
      storage.persist(ready)
      said.push(...ready.messages, ...ready.afterPersist)
      node.advance()
    }
  }
  const { commit, lastIndex, leader } = node.status()
  const last = (type: Message['type']): unknown => said.findLast((one) => one.type === type)
  return { commit, lastIndex, leader, acknowledged: last('append-response') }
}

describe('messages of one turn', () => {
  it('mean the same when merged as when sent one by one', async () => {
    const step = fc.record({
      kind: fc.constantFrom('append', 'append', 'heartbeat'),
      count: fc.nat(3),
      committed: fc.nat(2),
    })
    const property = fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
      let last = 1
      let commit = 1
      const messages = steps.map(({ kind, count, committed }, at): Message => {
        commit = Math.min(last, commit + committed)
        if (kind === 'heartbeat') return { ...head, type: 'heartbeat', commit, round: at }
        const message = append(last, count, commit)
        last += count
        return message
      })
      const few = joined(messages)
      expect(follow(few)).toEqual(follow(messages))
      expect(few.length).toBeLessThanOrEqual(2)
    })
    await fc.assert(property, { numRuns: 200 })
  })

  it('are not merged if they are not consecutive, or too long together', () => {
    const gap = [append(1, 2, 1), append(4, 2, 1)]
    expect(joined(gap)).toEqual(gap)
    const older = [append(1, 2, 1), { ...append(3, 2, 1), previous: { term: 1, index: 3 } }]
    expect(joined(older)).toEqual(older)
    const newer = [append(1, 2, 1), { ...append(3, 2, 1), term: 3 }]
    expect(joined(newer)).toEqual(newer)
    // Each entry counts as 17 bytes.
    expect(joined([append(1, 2, 1), append(3, 2, 1)], 68)).toHaveLength(1)
    expect(joined([append(1, 2, 1), append(3, 2, 1)], 67)).toHaveLength(2)
  })

  it('have their acknowledgements merged into the highest, but not their rejections', () => {
    const answer = (index: number): MessageOf<'append-response'> => {
      return { ...head, type: 'append-response', index }
    }
    const refusal = { ...answer(4), rejected: { term: 1, index: 1 } }
    expect(joined([answer(2), answer(5), answer(3)])).toEqual([answer(5)])
    expect(joined([answer(2), refusal, answer(5)])).toEqual([answer(2), refusal, answer(5)])
    const beat = (round: number): Message => ({ ...head, type: 'heartbeat-response', round })
    expect(joined([beat(3), beat(2)])).toEqual([beat(3)])
  })

  it('go to their own recipients', () => {
    const outgoing = new Outgoing(100)
    outgoing.add(append(1, 1, 1))
    outgoing.add({ ...append(1, 1, 1), to: 'c' })
    outgoing.add(append(2, 1, 1))
    expect(outgoing.take().map(([to, messages]) => [to, messages.length])).toEqual([
      ['b', 1],
      ['c', 1],
    ])
    expect(outgoing.take()).toEqual([])
  })

  it('are not mutated by merging', () => {
    const first = append(1, 1, 1)
    joined([first, append(2, 1, 1)])
    expect(first.entries).toHaveLength(1)
  })
})
