import type { NodeId } from '@mycelium/interface'
import { tokenWith } from '@mycelium/lease/core'
import { describe, expect, it } from 'vitest'
import { LEASE_CLIENTS_MAX } from '../../../src/constants.ts'
import { A, B, C, LeaderLeasesScene, heldBy, record, token, TTL_MS } from './leader-leases-kit.ts'

const FLOOR = 2n ** 32n

/** Returns a scene in which a grant to `A` has been applied and acknowledged. */
function granted(): LeaderLeasesScene {
  const scene = new LeaderLeasesScene()
  scene.acquire(A, 1)
  scene.settle()
  scene.take()
  return scene
}

describe('a grant', () => {
  it('is acknowledged when its entry is applied, and not before', () => {
    const scene = new LeaderLeasesScene()
    const id = scene.acquire(A, 1)
    expect(scene.take()).toEqual([])
    expect(scene.rounds).toEqual([])
    const { key, entry, before } = scene.settle()
    expect([key, before]).toEqual(['leases/n', undefined])
    expect(entry).toMatchObject({ holder: A, epoch: 1n, version: 1n, token: token(1) })
    expect(scene.take()).toEqual([{ to: A, id, reply: { kind: 'granted', epoch: 1n } }])
  })

  it('that is requested again waits for a quorum round, as its entry may be stale', () => {
    const scene = granted()
    const id = scene.acquire(A, 1)
    expect(scene.proposals).toEqual([])
    expect(scene.take()).toEqual([])
    scene.hear()
    expect(scene.take()).toEqual([{ to: A, id, reply: { kind: 'granted', epoch: 1n } }])
  })

  it('is refused, without a log entry, to a node that requests it for another node', () => {
    const scene = new LeaderLeasesScene()
    const id = scene.acquire(B, 1, { holder: A })
    expect(scene.take()).toEqual([{ to: B, id, reply: { kind: 'refused', why: 'lost' } }])
    expect(scene.proposals).toEqual([])
    expect(scene.leaderLeases.clients).toEqual([])
  })

  it('is given to a delegate of the requesting node, but not of another node', () => {
    const scene = new LeaderLeasesScene()
    const id = scene.acquire(B, 1, { holder: `${A}/vm` as NodeId })
    expect(scene.take()).toEqual([{ to: B, id, reply: { kind: 'refused', why: 'lost' } }])
    scene.acquire(A, 1, { holder: `${A}/vm` as NodeId })
    expect(scene.proposals).toHaveLength(1)
  })

  it('is refused while the lease is held, after a quorum round confirms that', () => {
    const scene = granted()
    const id = scene.acquire(B, 2, { wait: false })
    expect(scene.take()).toEqual([])
    scene.hear()
    expect(scene.take()).toEqual([{ to: B, id, reply: { kind: 'refused', why: 'held' } }])
  })

  it('goes to a waiter when the lease expires, and no earlier', () => {
    const scene = granted()
    const id = scene.acquire(B, 2)
    expect(scene.leaderLeases.nextDeadline()).toBe(TTL_MS)
    scene.tick(TTL_MS - 1)
    expect(scene.proposals).toEqual([])
    scene.tick(TTL_MS)
    const { entry, before } = scene.settle()
    expect(before).toMatchObject({ holder: A, epoch: 1n })
    expect(entry).toMatchObject({ holder: B, epoch: 2n })
    expect(scene.take()).toEqual([{ to: B, id, reply: { kind: 'granted', epoch: 2n } }])
  })
})

describe('a renewal', () => {
  it('writes nothing, and is acknowledged after a quorum round that began after it', () => {
    const scene = granted()
    const id = scene.renew(A, 1)
    expect(scene.proposals).toEqual([])
    expect(scene.rounds).toHaveLength(1)
    expect(scene.take()).toEqual([])
    scene.hear()
    expect(scene.take()).toEqual([{ to: A, id, reply: { kind: 'renewed' } }])
  })

  it.each([['entry first'], ['round first']])('also waits for a pending entry: %s', (order) => {
    const scene = new LeaderLeasesScene()
    scene.acquire(A, 1)
    const id = scene.renew(A, 1)
    const both = [(): unknown => scene.settle(), (): unknown => scene.hear()]
    const [first, second] = order === 'entry first' ? both : both.toReversed()
    first?.()
    expect(scene.take().some((one) => one.id === id)).toBe(false)
    second?.()
    expect(scene.take().at(-1)).toEqual({ to: A, id, reply: { kind: 'renewed' } })
  })

  it('waits for the quorum round, but not for pending updates', () => {
    const scene = granted()
    scene.update(A, 1, 1)
    scene.update(A, 1, 2)
    const id = scene.renew(A, 1)
    expect(scene.take()).toEqual([])
    scene.hear()
    expect(scene.take()).toEqual([{ to: A, id, reply: { kind: 'renewed' } }])
    expect(scene.proposals).toHaveLength(1)
  })

  it.each([
    ['a grant', heldBy(B, { token: token(2) }), TTL_MS, 2n],
    ['the claim of a transfer', heldBy(A, { token: new Uint8Array() }), 0, 1n],
  ])('waits for %s that an update follows', (_, before, now, epoch) => {
    const scene = new LeaderLeasesScene([before])
    scene.now = now
    scene.acquire(A, 1)
    scene.update(A, 1, 1, epoch)
    const id = scene.renew(A, 1, { epoch })
    scene.hear()
    expect(scene.take()).toEqual([])
    while (scene.proposals.length > 0) scene.settle()
    expect(scene.take().at(-1)).toEqual({ to: A, id, reply: { kind: 'renewed' } })
  })

  it('is refused only once a pending release is applied', () => {
    const scene = granted()
    scene.release(A, 1)
    const id = scene.renew(A, 1)
    scene.hear()
    expect(scene.take()).toEqual([])
    scene.settle()
    expect(scene.take().at(-1)).toEqual({ to: A, id, reply: { kind: 'refused', why: 'lost' } })
  })

  it('extends the lease from the time it was processed', () => {
    const scene = granted()
    scene.now = 600
    scene.renew(A, 1)
    scene.hear()
    scene.acquire(B, 2)
    expect(scene.leaderLeases.nextDeadline()).toBe(600 + TTL_MS)
  })

  it('by another node, or with a wrong token, is refused', () => {
    const scene = granted()
    const ids = [scene.renew(B, 1), scene.renew(A, 2)]
    while (scene.rounds.length > 0) scene.hear()
    expect(scene.take().map(({ id, reply }) => [id, reply])).toEqual(
      ids.map((id) => [id, { kind: 'refused', why: 'lost' }]),
    )
  })
})

describe('a release', () => {
  it("is accepted from any node that presents the holder's token", () => {
    const scene = granted()
    const id = scene.release(B, 1, { holder: A })
    expect(scene.settle().entry.holder).toBeUndefined()
    expect(scene.take()).toEqual([{ to: B, id, reply: { kind: 'released' } }])
  })

  it('is refused with a wrong token or a wrong holder', () => {
    const scene = granted()
    const ids = [scene.release(B, 2, { holder: A }), scene.release(B, 1)]
    expect(scene.proposals).toEqual([])
    while (scene.rounds.length > 0) scene.hear()
    expect(scene.take().map(({ id, reply }) => [id, reply])).toEqual(
      ids.map((id) => [id, { kind: 'refused', why: 'lost' }]),
    )
  })
})

describe('log entries for one lease', () => {
  it('are proposed one at a time, after the last is applied, and updates are coalesced', () => {
    const scene = new LeaderLeasesScene()
    const ids = [scene.acquire(A, 1), scene.update(A, 1, 1), scene.update(A, 1, 2)]
    expect(scene.proposals).toHaveLength(1)
    const first = scene.settle()
    expect(scene.take().map(({ id }) => id)).toEqual(ids.slice(0, 1))
    expect(scene.proposals).toHaveLength(1)
    const second = scene.settle()
    expect(second.before).toEqual(first.entry)
    expect(second.entry).toMatchObject({ sequence: 2, record: record(2), version: 3n })
    expect(scene.take().map(({ id, reply }) => [id, reply.kind])).toEqual([
      [ids[1], 'updated'],
      [ids[2], 'updated'],
    ])
    expect(scene.proposals).toEqual([])
  })

  it('do not wait for entries for another lease', () => {
    const scene = new LeaderLeasesScene()
    scene.acquire(A, 1, { name: 'n' })
    const id = scene.acquire(A, 2, { name: 'm' })
    expect(scene.proposals.map(({ key }) => key)).toEqual(['leases/n', 'leases/m'])
    scene.proposals.reverse()
    scene.settle()
    expect(scene.take()).toEqual([{ to: A, id, reply: { kind: 'granted', epoch: 1n } }])
  })

  it('are proposed again on the next tick if the log dropped them', () => {
    const scene = new LeaderLeasesScene()
    const id = scene.acquire(A, 1)
    scene.settle(false)
    expect(scene.take()).toEqual([])
    expect(scene.proposals).toEqual([])
    scene.tick(1)
    const { entry, before } = scene.settle()
    expect(before).toBeUndefined()
    expect(entry).toMatchObject({ holder: A, epoch: 1n })
    expect(scene.take()).toEqual([{ to: A, id, reply: { kind: 'granted', epoch: 1n } }])
    scene.tick(2)
    expect(scene.proposals).toEqual([])
  })

  it.each([1, 2])('are proposed again with later updates, and answer all requests: %i', (last) => {
    const scene = new LeaderLeasesScene()
    const ids = [scene.acquire(A, 1), scene.update(A, 1, 1)]
    scene.settle(false)
    if (last === 2) ids.push(scene.update(A, 1, 2))
    scene.tick(1)
    expect(scene.proposals).toHaveLength(1)
    expect(scene.settle().entry).toMatchObject({ epoch: 1n, sequence: last })
    expect(scene.take().map(({ id }) => id)).toEqual(ids)
  })
})

describe('a watch', () => {
  it('is notified of each change when it is applied, without a quorum round', () => {
    const scene = new LeaderLeasesScene()
    const id = scene.watch(B)
    expect(scene.take()).toMatchObject([{ to: B, id, reply: { view: { epoch: 0n } } }])
    scene.acquire(A, 1)
    expect(scene.take()).toEqual([])
    scene.settle()
    expect(scene.take()).toMatchObject([
      { to: A, reply: { kind: 'granted' } },
      { to: B, id, reply: { kind: 'view', view: { holder: A, epoch: 1n } } },
    ])
    expect(scene.rounds).toEqual([])
  })

  it('starts from the applied state, not from a pending entry', () => {
    const scene = new LeaderLeasesScene()
    scene.acquire(A, 1)
    scene.watch(B)
    expect(scene.take()).toEqual([])
    scene.settle()
    expect(scene.take()).toMatchObject([{ to: A }, { to: B, reply: { view: { holder: A } } }])
  })

  it('ends when it is cancelled, and gets no more notifications', () => {
    const scene = granted()
    const id = scene.watch(B)
    scene.take()
    scene.cancel(B, id)
    scene.hear()
    expect(scene.take()).toEqual([{ to: B, id, reply: { kind: 'refused', why: 'lost' } }])
    scene.release(A, 1)
    scene.settle()
    expect(scene.take().map(({ to }) => to)).toEqual([A])
    expect(scene.leaderLeases.openCount).toBe(0)
  })

  it('cannot be cancelled by another node that uses its id', () => {
    const scene = granted()
    const id = scene.watch(B)
    scene.cancel(C, id)
    expect(scene.rounds).toEqual([])
    expect(scene.leaderLeases.openCount).toBe(1)
  })
})

describe('a disconnected node', () => {
  it('gets no responses or grants, and keeps its leases until they expire', () => {
    const scene = granted()
    scene.acquire(B, 2)
    scene.watch(B)
    scene.take()
    scene.leaderLeases.gone(B, 0)
    scene.acquire(C, 3)
    scene.leaderLeases.gone(A, 0)
    expect(scene.leaderLeases.nextDeadline()).toBe(TTL_MS)
    scene.tick(TTL_MS)
    expect(scene.settle().entry).toMatchObject({ holder: C, epoch: 2n })
    while (scene.rounds.length > 0) scene.hear()
    expect(scene.take().map(({ to }) => to)).toEqual([C])
    expect(scene.leaderLeases.openCount).toBe(0)
  })

  it('gets no response to a pending request, which is still applied', () => {
    const scene = new LeaderLeasesScene()
    scene.acquire(A, 1)
    scene.leaderLeases.gone(A, 0)
    scene.settle()
    expect(scene.take()).toEqual([])
    scene.acquire(B, 2, { wait: false })
    scene.hear()
    expect(scene.take()).toMatchObject([{ to: B, reply: { why: 'held' } }])
  })

  it('frees a slot under the client limit', () => {
    const scene = new LeaderLeasesScene()
    const node = (index: number): NodeId => `node-${index}` as NodeId
    for (let at = 0; at < LEASE_CLIENTS_MAX; at++) scene.renew(node(at), 1)
    scene.rounds.length = 0
    const id = scene.renew(A, 1)
    expect(scene.take()).toEqual([{ to: A, id, reply: { kind: 'refused', why: 'full' } }])
    expect(scene.rounds).toEqual([])
    scene.leaderLeases.gone(node(0), 0)
    scene.renew(A, 1)
    expect(scene.rounds).toHaveLength(1)
    expect(scene.leaderLeases.clients).toHaveLength(LEASE_CLIENTS_MAX)
  })
})

describe('a waiting request that is resent with a new id', () => {
  it('uses no extra slot, and only the newest id is answered', () => {
    const scene = granted()
    let id = 0
    for (let times = 0; times < 100; times++) {
      id = scene.acquire(B, 2)
      expect(scene.leaderLeases.openCount).toBe(1)
    }
    scene.tick(TTL_MS)
    scene.settle()
    expect(scene.take()).toEqual([{ to: B, id, reply: { kind: 'granted', epoch: 2n } }])
    expect(scene.leaderLeases.openCount).toBe(0)
  })

  it('is answered under each id if the grant was already pending', () => {
    const scene = new LeaderLeasesScene()
    const ids = [scene.acquire(A, 1), scene.acquire(A, 1)]
    scene.settle()
    scene.hear()
    expect(scene.take().map(({ id, reply }) => [id, reply.kind])).toEqual(
      ids.map((id) => [id, 'granted']),
    )
    expect(scene.leaderLeases.openCount).toBe(0)
  })

  it('is answered under each id if the resend triggers the grant', () => {
    const scene = granted()
    const ids = [scene.acquire(B, 2)]
    scene.now = TTL_MS // before any tick has run
    ids.push(scene.acquire(B, 2))
    scene.settle()
    expect(scene.take().map(({ id, reply }) => [id, reply.kind])).toEqual(
      ids.map((id) => [id, 'granted']),
    )
    expect(scene.leaderLeases.openCount).toBe(0)
  })

  it('is not confused with a request for another lease, or from another node', () => {
    const scene = new LeaderLeasesScene([heldBy(A), heldBy(A, { name: 'm' })])
    const ids = [scene.acquire(B, 2), scene.acquire(B, 2, { name: 'm' }), scene.acquire(C, 3)]
    expect(scene.leaderLeases.openCount).toBe(3)
    for (const [at, from] of [B, B, C].entries()) scene.cancel(from, ids[at] ?? 0)
    while (scene.rounds.length > 0) scene.hear()
    expect(scene.take().map(({ id }) => id)).toEqual(ids)
  })
})

describe('a leader that has stalled', () => {
  const late = tokenWith({ lasts: false, seize: false, renewsLate: true }, token(1))

  it('reads the renewal of a paused holder before it serves a waiter', () => {
    const scene = new LeaderLeasesScene([heldBy(A, { token: late })])
    scene.acquire(B, 2)
    scene.tick(10 * TTL_MS)
    const request = { op: 'renew', name: 'n', epoch: 1n, holder: A, token: late } as const
    scene.leaderLeases.frame(A, { id: 99, request }, scene.now)
    scene.hear()
    expect(scene.take()).toEqual([{ to: A, id: 99, reply: { kind: 'renewed' } }])
    expect(scene.proposals).toEqual([])
  })

  it('serves the waiter of a silent holder, even if it never stops stalling', () => {
    const scene = new LeaderLeasesScene([heldBy(A, { token: late })])
    scene.acquire(B, 2)
    for (let stalls = 1; stalls <= 4; stalls++) scene.tick(stalls * 10 * TTL_MS)
    expect(scene.settle().entry).toMatchObject({ holder: B, epoch: 2n })
  })
})

describe('a new leader', () => {
  it('counts each lease as renewed at the moment it takes over', () => {
    const scene = new LeaderLeasesScene([heldBy(A)], { now: 5_000 })
    scene.acquire(B, 2)
    expect(scene.leaderLeases.nextDeadline()).toBe(5_000 + TTL_MS)
    scene.renew(A, 1)
    scene.hear()
    expect(scene.take()).toMatchObject([{ to: A, reply: { kind: 'renewed' } }])
  })

  it('bases its writes on the entries that it found', () => {
    const held = heldBy(A, { version: 7n, epoch: 3n })
    const scene = new LeaderLeasesScene([held])
    scene.release(A, 1, { epoch: 3n })
    const { before, entry } = scene.settle()
    expect(before).toEqual(held)
    expect(entry).toMatchObject({ epoch: 3n, version: 8n })
    expect(entry.holder).toBeUndefined()
  })

  it('of a restored state issues epochs and versions above all earlier ones', () => {
    const held = heldBy(A, { version: 7n, epoch: 3n })
    const scene = new LeaderLeasesScene(
      [held, heldBy(A, { name: 'm', version: FLOOR, epoch: FLOOR + 5n })],
      {
        epochFloor: FLOOR,
      },
    )
    const views = [scene.watch(C), scene.watch(C, 'm'), scene.watch(C, 'new')]
    expect(
      scene.take().map(({ id, reply }) => [id, 'view' in reply && reply.view.version]),
    ).toEqual([
      [views[0], FLOOR + 7n],
      [views[1], FLOOR],
      [views[2], FLOOR],
    ])
    scene.acquire(B, 2)
    scene.acquire(B, 3, { name: 'm' })
    scene.tick(TTL_MS)
    const [first, second] = [scene.settle(), scene.settle()]
    // The comparison uses the entry exactly as it is stored.
    expect(first.before).toEqual(held)
    expect(first.entry).toMatchObject({ holder: B, epoch: FLOOR + 1n, version: FLOOR + 8n })
    expect(second.entry).toMatchObject({ holder: B, epoch: FLOOR + 6n, version: FLOOR + 1n })
  })
})
