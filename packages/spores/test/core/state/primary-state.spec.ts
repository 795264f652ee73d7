import type { NodeId } from '@mycelium/interface'
import { KEY_BYTES_MAX } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  CHANGE_OVERHEAD_BYTES,
  EPOCHS_PER_GENERATION,
  GENERATION_MAX,
  ITEM_OVERHEAD_BYTES,
  REVISION_BYTES_MAX,
} from '../../../src/constants.ts'
import { encodeCommand } from '../../../src/wire.ts'
import { ALL, bytes, Kit, put, remove, transact, NODE } from './state-kit.ts'

const full = { type: 'refused', why: { code: 'full' } }
const tooLarge = { type: 'refused', why: { code: 'too-large' } }

const itemBytes = (key: string, value: number): number => key.length + value + ITEM_OVERHEAD_BYTES

describe('the quota', () => {
  const quotaBytes = 2 * itemBytes('a', 100)

  it('counts keys, values and per-item overhead', () => {
    const kit = new Kit({ quotaBytes })
    kit.ask(transact(put('a', bytes(100)), put('€', bytes(5))))
    expect(kit.state.stateBytes).toBe(itemBytes('a', 100) + itemBytes('123', 5))
    kit.ask(transact(put('a', bytes(7)), remove({ key: '€' })))
    expect(kit.state.stateBytes).toBe(itemBytes('a', 7))
  })

  it('refuses a whole transaction that would exceed it by one byte', () => {
    const kit = new Kit({ quotaBytes })
    expect(kit.ask(transact(put('a', bytes(100)), put('b', bytes(101))))).toEqual(full)
    expect(kit.keys).toEqual([])
    expect(kit.ask(transact(put('a', bytes(100)), put('b', bytes(100))))).toMatchObject({
      revision: 1n,
    })
    expect(kit.ask(transact(put('b', bytes(101))))).toEqual(full)
    expect(kit.ask(transact(put('c')))).toEqual(full)
    expect(kit.state.revision).toBe(1n)
  })

  it('allows writes that do not grow the state, even when it is exceeded', () => {
    const kit = new Kit()
    kit.ask(transact(put('a', bytes(100)), put('b', bytes(100))))
    const small = new Kit({ quotaBytes: 10 })
    small.state.restore(Buffer.concat([...kit.state.capture()]))
    expect(small.ask(transact(put('a', bytes(101))))).toEqual(full)
    expect(small.ask(transact(put('a', bytes(100, 1))))).toMatchObject({ revision: 2n })
    expect(small.ask(transact(put('a', bytes(99))))).toMatchObject({ revision: 3n })
    expect(small.ask(transact(put('c', bytes(50)), remove({ key: 'b' })))).toMatchObject({
      revision: 4n,
    })
    expect(small.ask(transact(remove(ALL)))).toMatchObject({ revision: 5n })
    expect(small.state.stateBytes).toBe(0)
  })

  it("does not apply to the leader's own writes", () => {
    const kit = new Kit({ quotaBytes: 10 })
    expect(kit.ask(transact(put('a')))).toEqual(full)
    expect(kit.do(transact(put('a')))).toMatchObject({ revision: 1n })
  })
})

describe('one revision', () => {
  /** The number of maximum-length keys that can be deleted at once. */
  const countMax = Math.floor(REVISION_BYTES_MAX / (KEY_BYTES_MAX + CHANGE_OVERHEAD_BYTES))
  const name = (at: number): string => String(at).padStart(KEY_BYTES_MAX, '0')
  const rest = REVISION_BYTES_MAX % (KEY_BYTES_MAX + CHANGE_OVERHEAD_BYTES)

  function filled(count: number): Kit {
    const kit = new Kit()
    for (let at = 0; at < count; at += 128) {
      const more = Array.from({ length: Math.min(128, count - at) }, (_, i) => put(name(at + i)))
      kit.do(transact(...more))
    }
    expect(kit.state.stats().items).toBe(count)
    return kit
  }

  it('deletes at most as many keys as one response can report', () => {
    const kit = filled(countMax + 1)
    const { revision } = kit.state
    expect(kit.do(transact(remove(ALL)))).toEqual(tooLarge)
    expect(kit.state.revision).toBe(revision)
    const most = remove({ start: '', end: name(countMax) })
    // A repeated deletion counts again, because the limit also bounds the work.
    expect(kit.do(transact(most, most))).toEqual(tooLarge)
    expect(kit.do(transact(most))).toMatchObject({ revision: revision + 1n })
    expect(kit.keys).toEqual([name(countMax)])
    const { batches, next } = kit.state.changesFrom(ALL, revision + 1n)
    expect(batches.map(({ changes }) => changes.length)).toEqual([countMax])
    expect(next).toBe(revision + 2n)
  })

  it('limits the keys attached to a lease, because revoking it is one revision', () => {
    const kit = new Kit({ history: { revisionsMax: 3, bytesMax: 1_000 } })
    const leaseId = kit.grant()
    // This key is one byte longer than the remaining room.
    const more = 'x'.repeat(rest - CHANGE_OVERHEAD_BYTES + 1)
    for (let at = 0; at < countMax; at += 128) {
      const count = Math.min(128, countMax - at)
      kit.do(
        transact(...Array.from({ length: count }, (_, i) => put(name(at + i), bytes(0), leaseId))),
      )
    }
    expect(kit.do(transact(put(more, bytes(0), leaseId)))).toEqual(tooLarge)
    // A key that is already attached to the lease fits, and detaching one makes room.
    expect(kit.do(transact(put(name(0), bytes(1), leaseId)))).toMatchObject({ succeeded: true })
    kit.do(transact(put(name(0))))
    expect(kit.do(transact(put(more, bytes(0), leaseId)))).toMatchObject({ succeeded: true })
    expect(kit.do({ type: 'revoke', leaseId })).toEqual({ type: 'revoked' })
    expect(kit.keys).toEqual([name(0)])
    expect(kit.revised.at(-1)?.changes.length).toBe(countMax)
  })
})

describe('two mutations of one key', () => {
  const created = (kit: Kit): unknown => kit.state.get('a')?.createRevision

  it('recreate the key when the first one deletes it', () => {
    const kit = new Kit()
    kit.do(transact(put('a')))
    kit.do(transact(put('a'), put('a', bytes(1))))
    expect(created(kit)).toBe(1n)
    kit.do(transact(remove(ALL), put('a'), put('a', bytes(2))))
    expect(created(kit)).toBe(3n)
    kit.do(transact(put('a'), remove({ prefix: 'a' }), put('a', bytes(3))))
    expect(kit.state.get('a')).toMatchObject({ createRevision: 4n, value: bytes(3) })
    expect(kit.revised.at(-1)?.changes).toHaveLength(1)
  })

  it('change nothing when the key exists neither before nor after', () => {
    const kit = new Kit()
    expect(kit.do(transact(put('a'), remove(ALL)))).toMatchObject({ revision: 0n })
    expect(kit.revised).toEqual([])
  })
})

describe('leases', () => {
  it('delete their keys in order in one revision, and use no revision without keys', () => {
    const kit = new Kit()
    const [one, other] = [kit.grant(), kit.grant()]
    kit.do(transact(put('b', bytes(1), one), put('a', bytes(1), one), put('c', bytes(1), other)))
    kit.do(transact(put('d', bytes(1), one)))
    expect(kit.do({ type: 'revoke', leaseId: one })).toEqual({ type: 'revoked' })
    expect(kit.revised.at(-1)).toMatchObject({
      revision: 3n,
      changes: [{ key: 'a' }, { key: 'b' }, { key: 'd' }],
    })
    expect(kit.do({ type: 'revoke', leaseId: one })).toEqual({
      type: 'refused',
      why: { code: 'lease-not-found', leaseId: one },
    })
    kit.do(transact(remove({ key: 'c' })))
    expect(kit.do({ type: 'revoke', leaseId: other })).toEqual({ type: 'revoked' })
    expect(kit.state.revision).toBe(4n)
  })

  it('release a key that is put again with no lease or another lease', () => {
    const kit = new Kit()
    const [one, other] = [kit.grant(), kit.grant()]
    kit.do(transact(put('a', bytes(1), one), put('b', bytes(1), one), put('c', bytes(1), one)))
    kit.do(transact(put('a'), put('b', bytes(1), other)))
    kit.do({ type: 'revoke', leaseId: one })
    expect(kit.keys).toEqual(['a', 'b'])
    kit.do({ type: 'revoke', leaseId: other })
    expect(kit.keys).toEqual(['a'])
  })

  it('are limited in number, and listed with their times to live', () => {
    const kit = new Kit({ leasesMax: 2 })
    const [one, other] = [kit.grant(), kit.grant()]
    const refused = { type: 'refused', why: { code: 'leases-full' } }
    expect(kit.do({ type: 'grant', ttlMs: 2_000 })).toEqual(refused)
    expect([...kit.state.leases()]).toEqual([
      [one, 1_000],
      [other, 1_000],
    ])
    kit.do({ type: 'revoke', leaseId: one })
    expect([kit.state.hasLease(one), kit.state.ttlMsOf(one)]).toEqual([false, undefined])
    expect(kit.do({ type: 'grant', ttlMs: 2_000 })).toEqual({ type: 'granted', leaseId: 3n })
    expect([kit.state.hasLease(3n), kit.state.ttlMsOf(3n)]).toEqual([true, 2_000])
  })
})

describe('a lease owned by one node', () => {
  const OTHER = 'other' as NodeId
  const scene = (): { readonly kit: Kit; readonly leaseId: bigint } => {
    const kit = new Kit()
    const granted = kit.ask({ type: 'grant', ttlMs: 1_000 }) as { readonly leaseId: bigint }
    kit.ask(transact(put('services/s/n/a', bytes(1), granted.leaseId)))
    return { kit, leaseId: granted.leaseId }
  }

  it('can be used and revoked by any node while no node-owned key is attached', () => {
    const { kit } = scene()
    const { leaseId } = kit.ask({ type: 'grant', ttlMs: 1_000 }) as { readonly leaseId: bigint }
    kit.ask(transact(put('kv/a', bytes(1), leaseId)), OTHER)
    expect(kit.ask({ type: 'revoke', leaseId }, OTHER)).toEqual({ type: 'revoked' })
  })

  it('cannot be revoked by another node, or have its keys attached', () => {
    const { kit, leaseId } = scene()
    const refused = { type: 'refused', why: { code: 'lease-of-another', leaseId } }
    expect(kit.ask({ type: 'revoke', leaseId }, OTHER)).toEqual(refused)
    expect(kit.ask(transact(put('b', bytes(1), leaseId)), OTHER)).toEqual(refused)
    expect(kit.state.isLeaseOfAnother(leaseId, OTHER)).toBe(true)
    expect(kit.keys).toEqual(['services/s/n/a'])
    expect(kit.ask({ type: 'revoke', leaseId })).toEqual({ type: 'revoked' })
    expect(kit.keys).toEqual([])
  })

  it('keeps its owner across a snapshot, and the leader can revoke it', () => {
    const { kit, leaseId } = scene()
    kit.state.restore(Buffer.concat([...kit.state.capture()]))
    expect(kit.ask({ type: 'revoke', leaseId }, OTHER)).toMatchObject({ type: 'refused' })
    expect(kit.do({ type: 'revoke', leaseId })).toEqual({ type: 'revoked' })
  })
})

describe('a restore', () => {
  it('issues ids and epochs above all earlier ones, and drops all sessions', () => {
    const kit = new Kit()
    const session = kit.apply({ type: 'open-session', node: NODE })
    expect(session).toEqual({ type: 'session', session: 1 })
    const lease = kit.grant()
    kit.do(transact(put('a', bytes(1), lease)))
    expect(kit.state.epochFloor).toBe(0n)
    const generation = 1_800_000_000
    expect(kit.apply({ type: 'restored', generation })).toEqual({ type: 'done' })
    expect(kit.state.generation).toBe(generation)
    expect(kit.state.epochFloor).toBe(BigInt(generation) * EPOCHS_PER_GENERATION)
    expect(kit.grant()).toBe(kit.state.epochFloor + 1n)
    const operation = transact(put('b'))
    const client = { type: 'client', node: NODE, sequence: 1, answeredBelow: 1, operation } as const
    const lost = { type: 'refused', why: { code: 'session-lost' } }
    expect(kit.apply({ ...client, session: 1 })).toEqual({ type: 'result', result: lost })
    const opened = kit.apply({ type: 'open-session', node: NODE })
    expect(opened).toEqual({ type: 'session', session: generation * 2 ** 20 + 7 })
    // A lease that was granted before still exists, and ends like any other.
    expect(kit.do({ type: 'revoke', leaseId: lease })).toEqual({ type: 'revoked' })
    expect(kit.keys).toEqual([])
  })

  it('continues at revisions that no other restore of the same state uses', () => {
    const revisions = [7, 8].map((generation) => {
      const kit = new Kit()
      kit.do(transact(put('a')))
      kit.apply({ type: 'restored', generation })
      const first = kit.state.revision
      kit.do(transact(put('a')))
      return [first, kit.state.compactRevision, kit.state.revision]
    })
    const [one = 0n, other = 0n] = [7n * 2n ** 20n, 8n * 2n ** 20n]
    expect(revisions).toEqual([
      [one, one, one + 1n],
      [other, other, other + 1n],
    ])
  })

  it('never returns to an earlier generation, and supports the maximum one', () => {
    const kit = new Kit()
    kit.apply({ type: 'restored', generation: GENERATION_MAX })
    const first = kit.grant()
    kit.apply({ type: 'restored', generation: 5 })
    kit.apply({ type: 'restored', generation: GENERATION_MAX })
    expect(kit.grant()).toBe(first + 1n)
    expect(first).toBeLessThan(2n ** 64n)
    const session = kit.apply({ type: 'open-session', node: NODE }) as { readonly session: number }
    expect(Number.isSafeInteger(session.session)).toBe(true)
  })
})

describe('an entry', () => {
  it('that is not a valid command does nothing', () => {
    const kit = new Kit()
    kit.do(transact(put('a')))
    const before = kit.state.digest()
    for (const data of [[], [9], [0, 0], [2, 0, 200]]) {
      const entry = { index: 9, data: Uint8Array.from(data) }
      expect(kit.state.apply(entry)).toEqual({ type: 'malformed' })
    }
    expect(kit.state.digest()).toBe(before)
    expect(kit.revised).toHaveLength(1)
  })

  it('has its small values copied, so later changes to its buffer have no effect', () => {
    const kit = new Kit()
    const data = encodeCommand({ type: 'server', operation: transact(put('a', bytes(3, 7))) })
    kit.state.apply({ index: 1, data })
    data.fill(0)
    expect(kit.state.get('a')?.value).toEqual(bytes(3, 7))
  })

  it('retains at most twice the size of its value in memory', () => {
    const kit = new Kit()
    kit.do(transact(put('a', bytes(300)), put('b', bytes(100_000)), put('c', bytes(10))))
    const kept = ['a', 'b', 'c'].map((key) => kit.state.get(key)?.value)
    for (const value of kept) {
      expect(value?.buffer.byteLength).toBeLessThanOrEqual(2 * (value?.length ?? 0) + 64)
    }
  })
})
