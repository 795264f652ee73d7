import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import type { OperationResult } from '../../../src/core/protocol/model.ts'
import { Sessions } from '../../../src/core/state/sessions.ts'

const NODE = 'node' as NodeId
const LOST = { type: 'refused', why: { code: 'session-lost' } }

/** Counts executions. Each result holds its execution's ordinal number. */
class Kit {
  readonly sessions: Sessions
  executed = 0
  #index = 100

  constructor(limits = { sessionsMax: 3, resultsOfOneMax: 4, resultsMax: 6 }) {
    this.sessions = new Sessions([], limits)
  }

  open(id: number): void {
    this.sessions.open(id, NODE, ++this.#index)
  }

  execute(id: number, sequence: number, answeredBelow = 1, node = NODE): OperationResult {
    const at = { node, sequence, answeredBelow, index: ++this.#index }
    return this.sessions.execute(id, at, () => {
      return { type: 'granted', leaseId: BigInt(++this.executed) }
    })
  }
}

const nth = (count: number): OperationResult => ({ type: 'granted', leaseId: BigInt(count) })

describe('an operation', () => {
  it('is executed once, in whatever order and however often it arrives', () => {
    const kit = new Kit()
    kit.open(1)
    expect([2, 1, 3].map((sequence) => kit.execute(1, sequence))).toEqual([nth(1), nth(2), nth(3)])
    expect([3, 2, 1].map((sequence) => kit.execute(1, sequence))).toEqual([nth(3), nth(1), nth(2)])
    expect(kit.executed).toBe(3)
  })

  it('is not executed once its result is acknowledged, or if its session is unknown', () => {
    const kit = new Kit()
    kit.open(1)
    kit.execute(1, 1)
    kit.execute(1, 2)
    expect(kit.execute(1, 4, 3)).toEqual(nth(3))
    for (const sequence of [1, 2]) expect(kit.execute(1, sequence)).toEqual(LOST)
    expect(kit.execute(1, 3)).toEqual(nth(4))
    expect(kit.execute(7, 1)).toEqual(LOST)
    expect(kit.executed).toBe(4)
    // A result that the client has acknowledged is not returned again.
    expect(kit.execute(1, 2, 1)).toEqual(LOST)
  })

  it('from another node is not executed, and leaves the session unchanged', () => {
    const kit = new Kit()
    kit.open(1)
    kit.execute(1, 1)
    const before = kit.sessions.capture()
    expect(kit.execute(1, 2 ** 50, 2 ** 50, 'other' as NodeId)).toEqual(LOST)
    expect(kit.sessions.capture()).toEqual(before)
    expect(kit.execute(1, 2)).toEqual(nth(2))
  })

  it('in one session does not affect those in another', () => {
    const kit = new Kit()
    kit.open(1)
    kit.open(2)
    expect(kit.execute(1, 1)).toEqual(nth(1))
    expect(kit.execute(2, 1)).toEqual(nth(2))
    expect(kit.execute(1, 1)).toEqual(nth(1))
  })
})

describe('eviction', () => {
  it('drops the lowest sequence number of a session with too many results', () => {
    const kit = new Kit()
    kit.open(1)
    for (let sequence = 1; sequence <= 5; sequence++) kit.execute(1, sequence)
    expect(kit.execute(1, 1)).toEqual(LOST)
    expect(kit.execute(1, 2)).toEqual(nth(2))
    // A late operation with the lowest number is executed, and its result is evicted at once.
    const late = new Kit()
    late.open(1)
    for (const sequence of [2, 3, 4, 5]) late.execute(1, sequence)
    expect(late.execute(1, 1)).toEqual(nth(5))
    expect(late.execute(1, 1)).toEqual(LOST)
  })

  it('drops the least recently used session when there are too many sessions', () => {
    const kit = new Kit()
    for (const id of [1, 2, 3]) kit.open(id)
    kit.execute(1, 1)
    kit.execute(2, 1)
    kit.execute(1, 1) // a repetition counts as well
    kit.open(4)
    expect(kit.sessions.size).toBe(3)
    expect(kit.execute(3, 1)).toEqual(LOST)
    kit.open(5)
    expect(kit.execute(2, 1)).toEqual(LOST)
    expect(kit.execute(1, 1)).toEqual(nth(1))
  })

  it('drops the least recently used session when there are too many results in total', () => {
    const kit = new Kit()
    for (const id of [1, 2]) kit.open(id)
    for (const sequence of [1, 2, 3]) kit.execute(1, sequence)
    for (const sequence of [1, 2, 3]) kit.execute(2, sequence)
    expect(kit.sessions.size).toBe(2)
    kit.execute(2, 4)
    expect(kit.sessions.size).toBe(1)
    expect(kit.execute(1, 1)).toEqual(LOST)
    expect(kit.execute(2, 1)).toEqual(nth(4))
    // Evicted results free their room.
    kit.open(3)
    for (const sequence of [1, 2]) kit.execute(3, sequence)
    expect(kit.sessions.size).toBe(2)
  })

  it('drops everything after a restore', () => {
    const kit = new Kit()
    kit.open(1)
    kit.execute(1, 1)
    kit.sessions.clear()
    expect(kit.sessions.size).toBe(0)
    expect(kit.execute(1, 2)).toEqual(LOST)
  })
})

it('handles sequence number jumps of any size', () => {
  const kit = new Kit()
  kit.open(1)
  expect(kit.execute(1, 2 ** 52, 2 ** 52)).toEqual(nth(1))
  expect(kit.execute(1, 2 ** 53 - 1, 2 ** 53 - 2)).toEqual(nth(2))
  expect(kit.execute(1, 1)).toEqual(LOST)
})

it('resumes from a captured image with the same state', () => {
  const kit = new Kit()
  for (const id of [1, 2, 3]) kit.open(id)
  for (const sequence of [1, 2, 3]) kit.execute(2, sequence)
  kit.execute(1, 1)
  const image = kit.sessions.capture()
  kit.execute(2, 4, 4)
  kit.open(4)
  expect(image.map(({ id, results }) => [id, results.length])).toEqual([
    [1, 1],
    [2, 3],
    [3, 0],
  ])
  const limits = { sessionsMax: 3, resultsOfOneMax: 4, resultsMax: 4 }
  const again = new Sessions(image, limits)
  expect(again.capture()).toEqual(image)
  const run = (): OperationResult => ({ type: 'revoked' })
  again.execute(1, { node: NODE, sequence: 2, answeredBelow: 1, index: 900 }, run)
  // With five results, the oldest session that has any is evicted, not the one without.
  expect(again.capture().map(({ id }) => id)).toEqual([1, 3])
})
