/** Tests the message by which a failed host's guard releases its lease through other hosts. */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Heirs, SocketPlace } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { LeaseRelease } from '../../src/host-process/lease-release.ts'

const HOST = '127.0.0.1'
const RELEASE = 'gives back the lease'
const [A, B, C] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]

let network: MemoryNetwork
let ends: AsyncDisposableStack
beforeEach(() => {
  network = new MemoryNetwork()
  ends = new AsyncDisposableStack()
})
afterEach(async () => {
  await ends.disposeAsync()
})

interface VmHost {
  readonly leaseRelease: LeaseRelease
  /** The lease release messages from other hosts that it could decrypt. */
  readonly taken: string[]
  /** The hosts that its guard would notify. */
  heirs: Heirs
}

async function startHost(node: NodeId, { peers = [], vm = 'db' }: Peers = {}): Promise<VmHost> {
  const taken: string[] = []
  const leaseRelease = new LeaseRelease(
    { clock: createVirtualClock(), channels: network.provider(node) },
    {
      purpose: `vm/${vm}/wills/1`,
      listen: [HOST],
      reachable: () => ['no.address.example', HOST],
      take: (message) => taken.push(Buffer.from(message).toString()),
    },
  )
  ends.use(leaseRelease)
  await leaseRelease.start()
  const host: VmHost = { leaseRelease, taken, heirs: { places: [], seal: (message) => message } }
  leaseRelease.follow((heirs) => (host.heirs = heirs))
  leaseRelease.setPeers(peers)
  return host
}
interface Peers {
  readonly peers?: readonly NodeId[]
  readonly vm?: string
}

async function heirsOf(host: VmHost, count: number): Promise<readonly SocketPlace[]> {
  return await vi.waitFor(() => {
    expect(host.heirs.places).toHaveLength(count)
    return host.heirs.places
  })
}

/** Sends a message as a guard does, and resolves when the other side has closed the socket. */
async function send(place: SocketPlace, message: Uint8Array): Promise<void> {
  const socket = connect(place)
  socket.end(message)
  await once(socket.resume(), 'close')
}

describe('the lease release message of a host', () => {
  it('is accepted by each recipient, even after the host is gone', async () => {
    const dying = await startHost(A)
    const heirs = [await startHost(B, { peers: [A] }), await startHost(C, { peers: [A] })]
    const places = await heirsOf(dying, 2)
    const will = dying.heirs.seal(Buffer.from(RELEASE))
    expect(Buffer.from(will).includes(RELEASE)).toBe(false)
    await dying.leaseRelease[Symbol.asyncDispose]()
    for (const place of places) await send(place, will)
    await vi.waitFor(() => expect(heirs.map(({ taken }) => taken)).toEqual([[RELEASE], [RELEASE]]))
  })

  it('is accepted only if it is unmodified and sealed by a peer', async () => {
    const dying = await startHost(A)
    const heir = await startHost(B, { peers: [A] })
    const stranger = await startHost(A, { vm: 'other' })
    const [place] = await heirsOf(dying, 1)
    if (place === undefined) throw new Error('no place')
    const will = dying.heirs.seal(Buffer.from(RELEASE))
    await send(place, Buffer.from(RELEASE))
    await send(place, stranger.heirs.seal(Buffer.from(RELEASE)))
    await send(place, will.subarray(1))
    await send(place, will.subarray(0, 27)) // This is shorter than nonce and tag.
    for (const at of [0, 12, will.length - 1]) {
      await send(
        place,
        will.map((byte, index) => (index === at ? byte ^ 1 : byte)),
      )
    }
    await send(place, dying.heirs.seal(Buffer.from('the last')))
    await vi.waitFor(() => expect(heir.taken).toContain('the last'))
    expect(heir.taken).toEqual(['the last'])
  })
})

describe('lease release recipients', () => {
  it('are the connected peers', async () => {
    const dying = await startHost(A)
    await startHost(B, { peers: [A] })
    await heirsOf(dying, 1)
    network.lastTo(A).lose()
    await heirsOf(dying, 0)
  })

  it('stay registered when the channel from before their restart is finally lost', async () => {
    const dying = await startHost(A)
    await startHost(B, { peers: [A] })
    const [before] = await heirsOf(dying, 1)
    const old = network.lastTo(A)
    old.suspend()
    await startHost(B, { peers: [A] })
    await vi.waitFor(() => expect(dying.heirs.places.at(-1)).not.toEqual(before))
    const now = dying.heirs.places.at(-1)
    const { promise: changed, resolve } = Promise.withResolvers<Heirs>()
    dying.leaseRelease.follow((heirs) => {
      if (old.acceptor.state === 'closed') resolve(heirs)
    })
    old.lose()
    expect((await changed).places).toEqual([now])
  })

  it.each([
    ['no places', 'x'],
    ['a name', '[{"host":"localhost","port":1}]'],
    ['no port', `[{"host":"${HOST}","port":0}]`],
    ['too many', JSON.stringify(new Array(5).fill({ host: HOST, port: 1 }))],
  ])('are ignored if their offer is invalid: %s', async (_, offer) => {
    const dying = await startHost(A)
    const channel = await network.provider(B).open(A, 'vm/db/wills/1')
    await channel.send(Buffer.from(offer))
    for await (const _key of channel.receive()); // Read until the other side closes.
    expect(dying.heirs.places).toEqual([])
  })
})

it('start fails if the host cannot listen', async () => {
  const leaseRelease = new LeaseRelease(
    { clock: createVirtualClock(), channels: network.provider(A) },
    { purpose: 'vm/db/wills/1', listen: ['192.0.2.1'], reachable: () => [], take: () => {} },
  )
  ends.use(leaseRelease)
  await expect(leaseRelease.start()).rejects.toMatchObject({ code: 'EADDRNOTAVAIL' })
})

it('follows the channels of one peer across a restart of its host process', async () => {
  const watcher = await startHost(A)
  const first = await startHost(B, { peers: [A] })
  await heirsOf(watcher, 1)
  const end = new AbortController()
  const used: { readonly remote: NodeId; readonly signal: AbortSignal }[] = []
  watcher.leaseRelease.followChannels(B, end.signal, ({ remote }, signal) => {
    used.push({ remote, signal })
  })
  const states = (): string[] => used.map(({ remote, signal }) => `${remote} ${signal.aborted}`)
  await first.leaseRelease[Symbol.asyncDispose]()
  await heirsOf(watcher, 0)
  expect(states(), 'a peer that is gone is still watched').toEqual(['b false'])
  for (const node of [B, C]) await startHost(node, { peers: [A] })
  await heirsOf(watcher, 2)
  expect(states()).toEqual(['b true', 'b false'])
  end.abort()
  expect(states()).toEqual(['b true', 'b true'])
})
