import { LEASE_TOKEN_BYTES, LEASE_TTL_MS_MAX, type LeaseClientFrame } from '@mycelium/lease/core'
import { describe, expect, it } from 'vitest'
import { LEASES_OPENED_KEY, SERVER_TICK_MS } from '../../../src/constants.ts'
import { CLIENT, NOT_LEADER, OTHER, ServerScene } from './primary-server-kit.ts'
import { Kit, put, transact } from '../state/state-kit.ts'

const TTL_MS = 1_000

/** Grants a TTL lease while the server is the serving leader. */
function grant(scene: ServerScene): bigint {
  const operation = { type: 'grant', ttlMs: TTL_MS } as const
  const result = scene.applied({ type: 'server', operation })
  if (result.type !== 'result' || result.result.type !== 'granted') throw new Error('no grant')
  return result.result.leaseId
}

function operations(scene: ServerScene): readonly unknown[] {
  return scene.proposals.map(({ command }) => 'operation' in command && command.operation)
}

function acquire(id = 1, number = 1): LeaseClientFrame {
  const token = new Uint8Array(LEASE_TOKEN_BYTES).fill(number)
  const rest = { token, ttlMs: TTL_MS, record: new Uint8Array(), wait: true }
  return { id, request: { op: 'acquire', name: 'n', holder: CLIENT, ...rest } }
}

describe('serving as leader', () => {
  it('begins when an entry of its own term is applied, not at the election', () => {
    const scene = new ServerScene()
    scene.lead(2)
    scene.begin(1)
    expect(scene.server.isInCharge).toBe(false)
    scene.begin(2)
    expect(scene.server.isInCharge).toBe(true)
    scene.begin(2)
    expect(scene.charges).toEqual([true])
  })

  it('never begins on a follower', () => {
    const scene = new ServerScene()
    scene.follow(1, OTHER)
    scene.begin(1)
    expect([scene.server.isInCharge, scene.server.leader]).toEqual([false, OTHER])
    expect(scene.charges).toEqual([])
  })

  it('ends when leadership is lost or the term changes', () => {
    const scene = ServerScene.inCharge()
    scene.follow(1)
    expect([scene.server.isInCharge, scene.charges]).toEqual([false, [true, false]])
    scene.lead(2)
    scene.begin()
    scene.lead(3)
    expect([scene.server.isInCharge, scene.charges]).toEqual([false, [true, false, true, false]])
    scene.begin()
    expect(scene.server.isInCharge).toBe(true)
  })
})

describe('a time-to-live lease', () => {
  it('is revoked when it expires', () => {
    const scene = ServerScene.inCharge()
    scene.now = 500
    const leaseId = grant(scene)
    scene.applied({ type: 'server', operation: transact(put('a', undefined, leaseId)) })
    scene.tick(1_499)
    expect(scene.proposals).toEqual([])
    scene.tick(1_500)
    expect(operations(scene)).toEqual([{ type: 'revoke', leaseId }])
    scene.apply()
    expect(scene.kit.keys).toEqual([])
    scene.tick(9_000)
    expect(scene.proposals).toEqual([])
  })

  it('is revoked again if the log dropped the proposal', () => {
    const scene = ServerScene.inCharge()
    const leaseId = grant(scene)
    scene.tick(1_000)
    scene.tick(1_100)
    expect(scene.proposals).toHaveLength(1)
    scene.lose('dropped')
    scene.tick(1_200)
    expect(operations(scene)).toEqual([{ type: 'revoke', leaseId }])
  })

  it('does not expire if it was already revoked', () => {
    const scene = ServerScene.inCharge()
    const leaseId = grant(scene)
    scene.applied({ type: 'server', operation: { type: 'revoke', leaseId } })
    scene.tick(1_000)
    expect(scene.proposals).toEqual([])
  })

  it('counts as renewed when a new leader starts serving, and does not expire before', () => {
    const scene = ServerScene.inCharge()
    const leaseId = grant(scene)
    scene.follow(2, OTHER)
    scene.tick(5_000)
    expect(scene.proposals).toEqual([])
    scene.lead(3)
    scene.tick(5_000)
    expect(scene.proposals).toEqual([])
    scene.begin()
    scene.tick(5_999)
    expect(scene.proposals).toEqual([])
    scene.tick(6_000)
    expect(operations(scene)).toEqual([{ type: 'revoke', leaseId }])
  })

  it('is renewed from the time of the request, once a later quorum round confirms it', () => {
    const scene = ServerScene.inCharge()
    const leaseId = grant(scene)
    scene.now = 600
    const key = scene.ask({ type: 'keep-alive', leaseId })
    scene.now = 900
    expect(scene.answer(key)).toBeUndefined()
    scene.hear()
    expect(scene.answer(key)).toEqual({ type: 'alive' })
    scene.tick(1_599)
    expect(scene.proposals).toEqual([])
    scene.tick(1_600)
    expect(scene.proposals).toHaveLength(1)
  })

  it('is not kept alive without a quorum, or by a round from an earlier term', () => {
    const scene = ServerScene.inCharge()
    const leaseId = grant(scene)
    const [alone, early] = [1, 2].map(() => scene.ask({ type: 'keep-alive', leaseId }))
    scene.hear(false)
    scene.lead(2)
    scene.begin()
    scene.hear()
    expect(scene.answer(alone ?? 0)).toEqual(NOT_LEADER)
    expect(scene.answer(early ?? 0)).toEqual(NOT_LEADER)
  })

  it('is not kept alive by another node', () => {
    const scene = ServerScene.inCharge()
    const opened = scene.applied({ type: 'open-session', node: OTHER })
    if (opened.type !== 'session') throw new Error('no session')
    const { session } = opened
    const operation = { type: 'grant', ttlMs: TTL_MS } as const
    const at = { session, sequence: 1, answeredBelow: 1 }
    scene.applied({ type: 'client', node: OTHER, ...at, operation })
    const [leaseId = 0n] = [...scene.kit.state.leases()].map(([id]) => id)
    const hang = transact(put('services/s/n/a', undefined, leaseId))
    scene.applied({ type: 'client', node: OTHER, ...at, sequence: 2, operation: hang })
    const key = scene.ask({ type: 'keep-alive', leaseId })
    scene.hear()
    expect(scene.answer(key)).toMatchObject({ type: 'failed', why: { code: 'denied' } })
  })

  it('is not found if it does not exist or is expiring', () => {
    const scene = ServerScene.inCharge()
    const leaseId = grant(scene)
    scene.tick(1_000)
    for (const id of [leaseId, leaseId + 1n]) {
      const key = scene.ask({ type: 'keep-alive', leaseId: id })
      scene.hear()
      expect(scene.answer(key)).toEqual({
        type: 'failed',
        why: { code: 'lease-not-found', leaseId: id },
      })
    }
  })
})

describe('a fencing lease', () => {
  it('is granted by the serving leader once the entry is applied', () => {
    const scene = ServerScene.inCharge()
    scene.frame(CLIENT, acquire())
    expect(scene.replies).toEqual([])
    scene.apply()
    expect(scene.kit.keys).toEqual(['leases/n'])
    expect(scene.replies).toEqual([{ to: CLIENT, reply: { kind: 'granted', epoch: 1n } }])
  })

  it('is not granted by a leader that is not serving yet', () => {
    const scene = new ServerScene()
    scene.lead(1)
    scene.frame(CLIENT, acquire())
    expect(scene.proposals).toEqual([])
  })

  it('is not acknowledged by a deposed leader; the next one recognises the retry', () => {
    const scene = ServerScene.inCharge()
    scene.frame(CLIENT, acquire())
    scene.lead(2)
    scene.apply(1)
    scene.begin()
    expect(scene.replies).toEqual([])
    scene.frame(CLIENT, acquire(2))
    expect([scene.proposals, scene.replies]).toEqual([[], []])
    scene.hear()
    expect(scene.replies).toEqual([{ to: CLIENT, reply: { kind: 'granted', epoch: 1n } }])
  })

  it('is not acknowledged if the round completes in a later term, even on this member', () => {
    const scene = ServerScene.inCharge()
    scene.frame(CLIENT, acquire())
    scene.apply()
    scene.frame(CLIENT, acquire(2))
    scene.lead(2)
    scene.begin()
    scene.hear()
    expect(scene.replies).toHaveLength(1)
  })

  it('is not acknowledged without a quorum', () => {
    const scene = ServerScene.inCharge()
    scene.frame(CLIENT, acquire())
    scene.apply()
    scene.frame(CLIENT, acquire(2))
    scene.hear(false)
    expect(scene.replies).toHaveLength(1)
  })

  it('survives a leader change, with its time to live restarted', () => {
    const scene = ServerScene.inCharge()
    scene.frame(CLIENT, acquire())
    scene.apply()
    scene.now = 700
    scene.lead(2)
    scene.begin()
    scene.frame(CLIENT, acquire(2, 2))
    expect(scene.server.nextDeadline(1_650)).toBe(700 + TTL_MS)
  })

  it('is no longer awaited by a disconnected node', () => {
    const scene = ServerScene.inCharge()
    scene.frame(CLIENT, acquire())
    scene.apply()
    scene.frame(CLIENT, acquire(2, 2))
    scene.server.gone(CLIENT, 0)
    expect(scene.server.nextDeadline(990)).toBe(990 + SERVER_TICK_MS)
    scene.tick(1_000)
    expect(scene.proposals).toEqual([])
  })
})

describe('after a restore', () => {
  /** Returns the serving leader of a restored group, in which leases are not enabled yet. */
  function restored(): ServerScene {
    const kit = new Kit()
    kit.apply({ type: 'restored', generation: 1 })
    return ServerScene.inCharge(kit)
  }

  it('no fencing lease is granted for the maximum TTL, then with epochs above the floor', () => {
    const scene = restored()
    expect([scene.server.isInCharge, scene.charges]).toEqual([true, []])
    scene.frame(CLIENT, acquire())
    scene.tick(LEASE_TTL_MS_MAX - 1)
    expect(scene.proposals).toEqual([])
    scene.tick(LEASE_TTL_MS_MAX)
    scene.tick(LEASE_TTL_MS_MAX + 1)
    expect(scene.proposals).toHaveLength(1)
    expect(scene.charges).toEqual([])
    scene.apply()
    expect([scene.kit.keys, scene.charges]).toEqual([[LEASES_OPENED_KEY], [true]])
    scene.frame(CLIENT, acquire())
    scene.apply()
    const epoch = scene.kit.state.epochFloor + 1n
    expect(scene.replies).toEqual([{ to: CLIENT, reply: { kind: 'granted', epoch } }])
  })

  it('the entry that enables leases is proposed again if the log dropped it', () => {
    const scene = restored()
    scene.tick(LEASE_TTL_MS_MAX)
    scene.lose('dropped')
    expect(scene.charges).toEqual([])
    scene.tick(LEASE_TTL_MS_MAX + 1)
    scene.apply()
    expect(scene.charges).toEqual([true])
  })

  it('a leader deposed before enabling leases enables none, and the next one waits again', () => {
    const scene = restored()
    scene.tick(LEASE_TTL_MS_MAX)
    scene.lead(2)
    scene.begin()
    scene.lose('unknown')
    scene.tick(2 * LEASE_TTL_MS_MAX - 1)
    expect([scene.proposals, scene.charges]).toEqual([[], []])
    scene.tick(2 * LEASE_TTL_MS_MAX)
    expect(scene.proposals).toHaveLength(1)
  })

  it('a late enabling entry from an earlier term counts once the leader starts serving', () => {
    const scene = restored()
    scene.tick(LEASE_TTL_MS_MAX)
    scene.lead(2)
    scene.apply(1)
    expect(scene.charges).toEqual([])
    scene.begin()
    expect(scene.charges).toEqual([true])
  })

  it('once leases are enabled, later leaders do not wait until the next restore', () => {
    const scene = restored()
    scene.tick(LEASE_TTL_MS_MAX)
    scene.apply()
    scene.lead(2)
    scene.begin()
    expect(scene.charges).toEqual([true, false, true])
    scene.kit.apply({ type: 'restored', generation: 2 })
    scene.lead(3)
    scene.begin()
    expect(scene.charges).toEqual([true, false, true, false])
  })
})

describe('the next deadline', () => {
  it('is the next tick, or the expiry of an awaited lease', () => {
    const scene = ServerScene.inCharge()
    expect(scene.server.nextDeadline(0)).toBe(SERVER_TICK_MS)
    scene.frame(CLIENT, acquire())
    scene.apply()
    scene.frame(CLIENT, acquire(2, 2))
    expect(scene.server.nextDeadline(0)).toBe(SERVER_TICK_MS)
    expect(scene.server.nextDeadline(950)).toBe(1_000)
  })
})
