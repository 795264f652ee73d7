import type { NodeId } from '@mycelium/interface'
import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ReplicaLinks } from '../../src/host-process/replica-links.ts'

const SELF = 'self/db' as NodeId
const [A, B, C] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
/** This exceeds both the time of a search and the delay before a channel is reopened. */
const LONG_MS = 1_000

let clock: VirtualClock
let network: MemoryNetwork
let links: ReplicaLinks
let leaders: string[]

beforeEach(async () => {
  clock = createVirtualClock()
  network = new MemoryNetwork()
  for (const node of [A, B, C]) network.provider(node).accept('vm/')
  links = new ReplicaLinks(
    { clock, channels: network.provider(SELF) },
    { self: SELF, purpose: 'vm/db/leases/1' },
  )
  leaders = []
  links.setVoters([A, B, C])
  await clock.advance(0)
})
afterEach(async () => {
  await links[Symbol.asyncDispose]()
  expect(clock.pendingCount).toBe(0)
})

function follow(): () => void {
  return links.follow((leader) => leaders.push(leader))
}

describe('the leader', () => {
  it('is assumed to be the first reachable voter until another one is known', () => {
    expect(links.leader).toBeUndefined()
    follow()
    expect([links.leader, leaders]).toEqual([A, [A]])
  })

  it('is searched for round-robin while the voters refuse', async () => {
    follow()
    for (const node of [A, B, C]) {
      links.refused(node, undefined)
      expect(links.leader).toBeUndefined()
      await clock.advance(LONG_MS)
    }
    expect(leaders).toEqual([A, B, C, A])
  })

  it('follows a redirect, if the named node is reachable', async () => {
    follow()
    links.refused(A, C)
    links.refused(C, 'd' as NodeId)
    await clock.advance(LONG_MS)
    expect(leaders).toEqual([A, C, A])
  })

  it('does not change when another voter fails', async () => {
    follow()
    links.failed(B)
    await clock.advance(LONG_MS)
    expect(leaders).toEqual([A])
  })

  it('is searched for again when its channel ends, until a voter is reachable', async () => {
    follow()
    for (const node of [A, B, C]) network.away.add(node)
    for (const node of [B, C, A]) network.lastTo(node).lose()
    await clock.advance(LONG_MS)
    expect([links.leader, leaders]).toEqual([undefined, [A]])
    network.away.delete(B)
    await clock.advance(LONG_MS)
    expect([links.leader, leaders]).toEqual([B, [A, B]])
  })

  it('is not reported to a listener that has unsubscribed', async () => {
    const leave = follow()
    leave()
    links.failed(A)
    await clock.advance(LONG_MS)
    expect(leaders).toEqual([A])
  })
})

describe('messages', () => {
  it('flow both ways, but only with peers that have a channel', async () => {
    const got: string[] = []
    links.addEventListener('message', ({ detail: { from, message } }) => {
      got.push(`${from}: ${Buffer.from(message).toString()}`)
    })
    const { acceptor } = network.lastTo(B)
    await acceptor.send(Buffer.from('hello'))
    expect(links.send(B, Buffer.from('well'))).toBe(true)
    const { value } = await acceptor.receive().next()
    expect(Buffer.from(value?.bytes ?? []).toString()).toBe('well')
    await clock.advance(0)
    expect(got).toEqual(['b: hello'])
    expect(links.send('d' as NodeId, Buffer.from('lost'))).toBe(false)
  })

  it('have a peer to go to only between its peer:up and peer:down events', async () => {
    const events: string[] = []
    links.addEventListener('peer:up', ({ detail }) => events.push(`+${detail.peer}`))
    links.addEventListener('peer:down', ({ detail }) => events.push(`-${detail.peer}`))
    network.lastTo(B).lose()
    await clock.advance(0)
    expect([links.peers(), events]).toEqual([[A, C], ['-b']])
    await clock.advance(LONG_MS)
    expect([links.peers(), events]).toEqual([
      [A, C, B],
      ['-b', '+b'],
    ])
  })

  it('use the new channel after a voter is removed and added again', async () => {
    links.setVoters([A, C])
    links.setVoters([A, B, C])
    await clock.advance(LONG_MS)
    expect(links.send(B, Buffer.from('well'))).toBe(true)
    const { value } = await network.lastTo(B).acceptor.receive().next()
    expect(Buffer.from(value?.bytes ?? []).toString()).toBe('well')
  })
})
