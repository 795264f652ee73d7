import type { NodeId } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { ASK_PATIENCE_MS, LeaderSearch } from '../../../src/core/client/leader-search.ts'
import { PAUSE_MS_MAX, PAUSE_MS_MIN, PAUSE_SHARE } from '../../../src/constants.ts'

const [A, B, C] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
const NODES = [A, B, C]

function newSearch(): LeaderSearch {
  return new LeaderSearch(createSeededRandom(1))
}

/** Returns a search that confirmed `leader` at time 0. */
function believing(leader: NodeId): LeaderSearch {
  const search = newSearch()
  search.next([leader], 0)
  search.named(leader, leader, 0)
  search.served(leader)
  return search
}

/** Advances time until the search asks a node. */
function nextAsked(
  search: LeaderSearch,
  from: number,
): { readonly node: NodeId; readonly at: number } {
  for (let at = from; at < from + 10_000;) {
    const node = search.next(NODES, at)
    if (node !== undefined) return { node, at }
    at = Math.max(search.nextDeadline() ?? Infinity, at)
  }
  throw new Error('nobody is asked')
}

describe('a search for the leader', () => {
  it('queries the members in order without delay, and then pauses', () => {
    const search = newSearch()
    for (const node of NODES) {
      expect(search.next(NODES, 0)).toBe(node)
      expect(search.next(NODES, 0)).toBeUndefined()
      search.named(node, undefined, 0)
    }
    expect(search.next(NODES, 0)).toBeUndefined()
    const again = search.nextDeadline() ?? 0
    expect(again).toBeGreaterThanOrEqual(PAUSE_MS_MIN / 2)
    expect(again).toBeLessThanOrEqual(PAUSE_MS_MIN)
    expect(search.next(NODES, again)).toBe(A)
    search.named(A, undefined, again)
    expect(search.next(NODES, again)).toBeUndefined()
  })

  it('keeps its pauses short while a leader that refuses leases serves keys', () => {
    const search = believing(A)
    for (let now = 0; now < 60_000;) {
      search.refused(A, undefined, now)
      search.served(A)
      while (search.leader === undefined) {
        const { node, at } = nextAsked(search, now)
        expect(at - now).toBeLessThanOrEqual(PAUSE_MS_MIN)
        search.named(node, A, (now = at))
      }
    }
  })

  it('accepts a member that claims to lead, or that is named as leader', () => {
    const first = newSearch()
    first.next(NODES, 0)
    first.named(A, A, 0)
    expect(first.leader).toBe(A)
    expect(first.next(NODES, 1)).toBeUndefined()
    expect(first.nextDeadline()).toBeUndefined()
    const second = newSearch()
    second.next(NODES, 0)
    second.named(A, C, 0)
    expect(second.leader).toBe(C)
  })

  it('queries the next member without waiting for an unresponsive one', () => {
    const search = newSearch()
    expect(search.next(NODES, 0)).toBe(A)
    expect(search.next(NODES, ASK_PATIENCE_MS - 1)).toBeUndefined()
    expect(search.next(NODES, ASK_PATIENCE_MS)).toBe(B)
    search.named(B, C, 60)
    expect(search.leader).toBe(C)
    search.named(A, B, 70)
    expect(search.leader).toBe(C)
  })

  it('never has two queries to one member in flight', () => {
    const search = newSearch()
    const asked = [0, 100, 200, 300, 400].map((at) => search.next(NODES, at))
    expect(asked.filter((node) => node !== undefined)).toEqual(NODES)
    search.failed(B, 500)
    expect(nextAsked(search, 500).node).toBe(B)
  })

  it('pauses for a fraction of the elapsed time, up to a limit', () => {
    const search = newSearch()
    for (const node of NODES) {
      search.next(NODES, 0)
      search.named(node, undefined, 0)
    }
    search.next(NODES, 0)
    let now = 0
    const pauses = new Map<number, number>()
    for (let asks = 0; asks < 1_000 && now < 20_000; asks++) {
      const { node, at } = nextAsked(search, now)
      pauses.set(now, at - now)
      search.named(node, undefined, at)
      now = at
    }
    expect(now).toBeGreaterThanOrEqual(20_000)
    for (const [since, pause] of pauses) {
      const most = Math.min(Math.max(since * PAUSE_SHARE, PAUSE_MS_MIN), PAUSE_MS_MAX)
      expect(pause).toBeLessThanOrEqual(most)
      expect(pause).toBeGreaterThanOrEqual(most / 2)
    }
    // This covers 20 s, which would fit 2,000 of the shortest pauses.
    expect(pauses.size).toBeLessThan(120)
  })

  it('follows a redirect from a non-leader once per round', () => {
    const search = believing(A)
    search.refused(A, B, 10)
    expect(search.leader).toBe(B)
    search.refused(B, A, 10)
    expect(search.leader).toBeUndefined()
    expect(search.next(NODES, 10)).toBe(C)
    search.named(C, A, 10)
    expect(search.leader).toBeUndefined()
    search.next(NODES, 10)
    const { node, at } = nextAsked(search, 10)
    expect(node).toBe(A)
    expect(at).toBeGreaterThan(10)
    search.named(A, B, at)
    expect(search.leader).toBe(B)
  })

  it("accepts a member's own claim to lead, whatever happened before", () => {
    const search = believing(A)
    search.refused(A, undefined, 10)
    expect(search.next(NODES, 10)).toBe(B)
    search.named(B, undefined, 10)
    expect(search.next(NODES, 10)).toBe(C)
    search.named(C, undefined, 10)
    const { node, at } = nextAsked(search, 10)
    search.named(node, node, at)
    expect(search.leader).toBe(node)
  })

  it('acts on a refusal only from the presumed leader', () => {
    const search = believing(A)
    search.refused(B, C, 10)
    search.failed(C, 10)
    expect(search.leader).toBe(A)
  })

  it('queries the others at once when the connection to the leader closes', () => {
    const search = believing(A)
    search.down(B, 1_000)
    expect(search.leader).toBe(A)
    search.down(A, 1_000)
    expect(search.leader).toBeUndefined()
    expect(search.next([B, C], 1_000)).toBe(B)
    search.named(B, A, 1_001)
    expect(search.leader).toBeUndefined()
    expect(search.next([B, C], 1_001)).toBe(C)
    search.named(C, C, 1_001)
    expect(search.leader).toBe(C)
  })

  it('queries them at once even if that leader was found after backoff', () => {
    const search = newSearch()
    let now = 0
    for (let asks = 0; asks < 20; asks++) {
      const { node, at } = nextAsked(search, now)
      search.named(node, undefined, at)
      now = at
    }
    const { node, at } = nextAsked(search, now)
    search.named(node, A, at)
    search.down(A, at)
    expect(search.next([B, C], at)).toBe(B)
    search.named(B, undefined, at)
    expect(search.next([B, C], at)).toBe(C)
  })

  it('resets its backoff after each success', () => {
    const search = newSearch()
    let before = 0
    for (let asks = 0; asks < 1_000 && before < 10_000; asks++) {
      const asked = nextAsked(search, before)
      search.named(asked.node, undefined, asked.at)
      before = asked.at
    }
    expect(before).toBeGreaterThanOrEqual(10_000)
    const { node, at } = nextAsked(search, before)
    search.named(node, node, at)
    search.served(node)
    search.down(node, at)
    let now = at
    const asked: number[] = []
    for (let asks = 0; asks < 4; asks++) {
      const next = nextAsked(search, now)
      asked.push(next.at - at)
      search.named(next.node, undefined, next.at)
      now = next.at
    }
    expect(asked.slice(0, 2)).toEqual([0, 0])
    expect(asked[3]).toBeLessThanOrEqual(2 * PAUSE_MS_MIN)
  })

  it('queries others while it suspects the leader, and keeps it until another is named', () => {
    const search = believing(A)
    search.suspect()
    expect(search.leader).toBe(A)
    expect(search.next(NODES, 10)).toBe(B)
    search.named(B, A, 10)
    expect(search.leader).toBe(A)
    expect(search.next(NODES, 10)).toBe(C)
    search.named(C, B, 10)
    expect(search.leader).toBe(B)
    expect(search.nextDeadline()).toBeUndefined()
  })

  it('stops suspecting the leader once it responds', () => {
    const search = believing(A)
    search.suspect()
    search.served(A)
    expect(search.next(NODES, 10)).toBeUndefined()
    search.suspect()
    expect(search.next(NODES, 10)).toBe(B)
  })

  it('queries a member that reconnects', () => {
    const search = newSearch()
    for (const node of NODES) {
      search.next(NODES, 0)
      search.failed(node, 0)
    }
    expect(search.next(NODES, 0)).toBeUndefined()
    search.up(B)
    expect(search.next([B], 1)).toBe(B)
  })

  it('retries after a pause when there is no member to query', () => {
    const search = newSearch()
    expect(search.next([], 0)).toBeUndefined()
    expect(search.nextDeadline()).toBeGreaterThanOrEqual(PAUSE_MS_MIN / 2)
    expect(search.next([A], PAUSE_MS_MIN)).toBe(A)
  })
})
