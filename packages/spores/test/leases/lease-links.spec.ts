import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import type { LeaseTransport } from '../../src/client/ports.ts'
import { EPOCHS_PER_GENERATION, LEASE_CLIENTS_MAX } from '../../src/constants.ts'
import { LEASE_BEAT_MS } from '../../src/leases/leader-link.ts'
import { LEASE_SILENT_MS } from '../../src/leases/lease-links.ts'
import { decodeLeaseMessage, encodeLeaseMessage } from '../../src/leases/lease-wire.ts'
import { A, B, Member, reply, Scene, SELF } from './link-scene.ts'
import { token } from '../core/server/leader-leases-kit.ts'

describe('the member side of lease links', () => {
  it('answers frames with a redirect while it is not the serving leader', async () => {
    await using scene = await Scene.linked()
    const [own] = scene.network.transports
    const said: string[] = []
    own?.addEventListener('message', ({ detail }) => {
      const message = decodeLeaseMessage(detail.message)
      if (message.type === 'elsewhere' && detail.from === A) said.push(message.leader ?? 'nobody')
    })
    scene.a.leader = B
    scene.a.end.inCharge(false)
    await scene.elapse(1)
    const frame = { id: 1, request: { op: 'read', name: 'n' } } as const
    own?.send(A, encodeLeaseMessage({ type: 'client', link: 1, frame }))
    await scene.elapse(1)
    expect(said).toEqual(['b', 'b'])
  })

  it('sends the holder of a lease from a restored group back to that group', async () => {
    await using scene = await Scene.linked()
    const renew = (epoch: bigint): void => {
      const claim = { name: 'n', holder: SELF, epoch, token: token(1) }
      scene.link.send({ id: 1, request: { op: 'renew', ...claim } })
    }
    renew(EPOCHS_PER_GENERATION - 1n)
    renew(EPOCHS_PER_GENERATION)
    await scene.elapse(1)
    scene.leaders.find(A)
    await scene.elapse(1)
    expect(scene.a.heard.filter((one) => one.includes('asks'))).toEqual(['self asks 1'])
    expect(scene.log).toEqual(['down'])
    await scene.elapse(LEASE_SILENT_MS)
    scene.leaders.find(A)
    await scene.elapse(1)
    expect(scene.log).toEqual(['down', 'up'])
  })

  it('never redirects to itself', async () => {
    await using scene = new Scene()
    scene.a.leader = A
    scene.leaders.leader = A
    scene.link.want()
    await scene.elapse(1)
    expect(scene.leaders.told).toEqual(['a refused, nobody leads'])
  })

  it('drops silent clients', async () => {
    await using scene = await Scene.linked()
    await scene.link.close()
    await scene.elapse(LEASE_SILENT_MS - LEASE_BEAT_MS - 1)
    expect(scene.a.heard).toEqual([])
    await scene.elapse(LEASE_BEAT_MS + 1)
    expect(scene.a.heard).toEqual(['self gone'])
    scene.a.end.reply(SELF, reply(1))
    expect(scene.clock.pendingCount).toBe(0)
  })

  it('ignores bytes that are not a valid message', async () => {
    await using scene = await Scene.linked()
    const [own] = scene.network.transports
    own?.send(A, Uint8Array.of(0, 255, 255))
    own?.send(A, Uint8Array.of(99))
    await scene.elapse(2 * LEASE_BEAT_MS)
    expect([scene.log, scene.a.heard]).toEqual([[], []])
  })

  it(`holds ${LEASE_CLIENTS_MAX} clients, and one more only if another is silent`, async () => {
    const clock = createVirtualClock()
    const listeners: ((event: { detail: { from: NodeId; message: Uint8Array } }) => void)[] = []
    const welcomed = new Set<NodeId>()
    const transport = {
      self: A,
      messageBytesMax: 65_536,
      peers: () => [],
      send: (to: NodeId, message: Uint8Array) => {
        if (decodeLeaseMessage(message).type === 'welcome') welcomed.add(to)
        return true
      },
      addEventListener: (type: string, listener: unknown) => {
        if (type === 'message') listeners.push(listener as (typeof listeners)[number])
      },
    } as unknown as LeaseTransport
    const member = new Member(clock, transport)
    member.end.inCharge(true)
    const hello = (from: string): void => {
      const message = encodeLeaseMessage({ type: 'hello', link: 1, beat: 1 })
      for (const tell of listeners) tell({ detail: { from: from as NodeId, message } })
    }
    for (let at = 0; at < LEASE_CLIENTS_MAX; at++) hello(`c${at}`)
    hello('late')
    expect(welcomed.size).toBe(LEASE_CLIENTS_MAX)
    await clock.advance(LEASE_SILENT_MS - 1)
    for (let at = 1; at < LEASE_CLIENTS_MAX; at++) hello(`c${at}`)
    hello('late')
    expect(welcomed.has('late' as NodeId)).toBe(false)
    await clock.advance(1)
    hello('late')
    expect(welcomed.has('late' as NodeId)).toBe(true)
    expect(member.heard).toEqual(['c0 gone'])
    member.end.stop()
    expect(clock.pendingCount).toBe(0)
  })
})
