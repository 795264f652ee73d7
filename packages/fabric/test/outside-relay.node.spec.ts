import { once } from 'node:events'
import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import { peerIdFromPrivateKey, peerIdFromString } from '@libp2p/peer-id'
import type { NodeId } from '@mycelium/interface'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { PENDING_INBOUND_MAX } from '../src/constants.ts'
import { type Fabric, type FabricInit, startOutsideRelay } from '../src/index.ts'
import { ElasticClock, isUp, newFabric, newKey, whenever } from './kit/hosts.ts'

const PATIENCE = { timeout: 60_000, interval: 20 }

let ends: AsyncDisposableStack
beforeEach(() => void (ends = new AsyncDisposableStack()))
afterEach(() => ends.disposeAsync())

async function start(init: Partial<FabricInit> = {}, clock?: ElasticClock): Promise<Fabric> {
  const fabric = ends.use(await newFabric({ outsideRelays: true, ...init }, clock))
  await fabric.start()
  return fabric
}

/** Starts a relay, and a node that is reachable through it. */
async function startRelayed() {
  const [key, hidden] = [await newKey(), await start()]
  const init = { privateKey: key.raw, mayReserve: (node: NodeId) => node === hidden.nodeId }
  const relay = ends.use(await startOutsideRelay({ ...init, listen: ['/ip4/127.0.0.1/tcp/0'] }))
  const known = { peer: peerIdFromPrivateKey(key).toString() as NodeId, addresses: relay.addresses }
  hidden.useOutsideRelay?.(known)
  await vi.waitUntil(() => relay.hasReservation(hidden.nodeId), PATIENCE)
  const [direct = '', relayed = ''] = hidden.addresses
  return { init, relay, known, hidden, direct, relayed }
}

it('falls back on a relay, and leaves it for a direct address that works', async () => {
  const { known, hidden, direct, relayed } = await startRelayed()
  expect(relayed).toBe(`${known.addresses[0]}/p2p-circuit/p2p/${hidden.nodeId}`)
  const clock = new ElasticClock()
  const caller = await start({ listen: [] }, clock)
  caller.learn(hidden.nodeId, ['/ip4/127.0.0.1/tcp/1', relayed])
  await whenever([caller, hidden], () => isUp(caller, hidden.nodeId) && isUp(hidden, caller.nodeId))
  // The relay is the peer of neither.
  expect(caller.peers).toMatchObject([{ peer: hidden.nodeId, isRelayed: true }])
  expect(hidden.peers).toMatchObject([{ peer: caller.nodeId, isRelayed: true }])
  caller.learn(hidden.nodeId, [direct, relayed])
  clock.elapse(3_000)
  await vi.waitUntil(() => caller.peers[0]?.isRelayed === false, PATIENCE)
})

it('reserves again after a restart of the relay, and keeps its address meanwhile', async () => {
  const { init, relay, known, hidden, relayed } = await startRelayed()
  await relay[Symbol.asyncDispose]()
  expect(hidden.addresses).toContain(relayed)
  const listen = known.addresses.map((one) => one.replace(/\/p2p\/.*/, ''))
  const again = ends.use(await startOutsideRelay({ ...init, listen }))
  await vi.waitUntil(() => again.hasReservation(hidden.nodeId), PATIENCE)
  const caller = await start({ listen: [] })
  await caller.dialAddress?.(relayed)
  expect(isUp(caller, hidden.nodeId)).toBe(true)
  hidden.useOutsideRelay?.(undefined)
  expect(hidden.addresses).not.toContain(relayed)
})

it('accepts no connection through a former relay, even while it dials through that', async () => {
  const { known, hidden, relayed } = await startRelayed()
  const relay = peerIdFromString(known.peer)
  hidden.useOutsideRelay?.(undefined)
  await vi.waitUntil(() => hidden.libp2p.getConnections(relay).length === 0, PATIENCE)
  const caller = await start({ listen: [] })
  const unreserved = relayed.replace(hidden.nodeId, caller.nodeId)
  await expect(hidden.dialAddress?.(unreserved)).rejects.toThrow(/NO_RESERVATION/)
  await expect(caller.dialAddress?.(relayed)).rejects.toThrow(/failed to connect via relay/)
})

it('relays to no node that it does not know', async () => {
  const { known, hidden } = await startRelayed()
  const stranger = await start()
  stranger.useOutsideRelay?.(known)
  await vi.waitUntil(() => stranger.libp2p.getConnections().length > 0, PATIENCE)
  await expect(hidden.dialAddress?.(stranger.addresses[1] ?? '')).rejects.toThrow(/NO_RESERVATION/)
})

it('answers no protocol on the connection to a relay', async () => {
  const { known, hidden } = await startRelayed()
  const [connection] = hidden.libp2p.getConnections(peerIdFromString(known.peer))
  hidden.transport('test')
  // The host of the relay is private, so this hands its streams to the handlers directly.
  const { registrar } = (hidden.libp2p as never as { components: { registrar: never } }).components
  const { getHandler } = registrar as { getHandler: (name: string) => { handler: Handler } }
  await vi.waitUntil(() => hidden.libp2p.getProtocols().includes('/mycelium/test/1.0'), PATIENCE)
  const answered: string[] = []
  for (const protocol of hidden.libp2p.getProtocols().filter((one) => !one.endsWith('/stop'))) {
    const abort = vi.fn<(error: Error) => void>()
    await getHandler.call(registrar, protocol).handler({ abort }, connection)
    if (abort.mock.calls[0]?.[0].message !== 'no proof of membership') answered.push(protocol)
  }
  expect(hidden.libp2p.getProtocols()).toContain(RELAY_V2_HOP_CODEC)
  expect(answered).toEqual([])
})

it('lets a member on the LAN connect while slow callers take all they can of a relay', async () => {
  const { known, hidden, direct, relayed } = await startRelayed()
  const [slow, member, later] = await Promise.all([start(), start(), start()])
  slow.useOutsideRelay?.(known)
  const relay = peerIdFromString(known.peer)
  const toRelay = await vi.waitUntil(() => slow.libp2p.getConnections(relay)[0], PATIENCE)
  const id = hidden.libp2p.peerId.toMultihash().bytes
  // This is the HopMessage CONNECT of circuit relay v2. No handshake follows it.
  const request = [0x08, 1, 0x12, id.length + 2, 0x0a, id.length, ...id]
  const call = async () => {
    const stream = await toRelay.newStream(RELAY_V2_HOP_CODEC, { maxOutboundStreams: Infinity })
    stream.send(Uint8Array.of(request.length, ...request))
    await once(stream, 'message')
    return stream
  }
  const streams = await Promise.all(Array.from({ length: PENDING_INBOUND_MAX }, call))
  await member.dialAddress?.(direct)
  expect(member.peers).toMatchObject([{ peer: hidden.nodeId, isRelayed: false }])
  for (const stream of streams) stream.abort(new Error('the caller gives up'))
  await vi.waitFor(() => later.dialAddress?.(relayed), PATIENCE)
  expect(later.peers).toMatchObject([{ peer: hidden.nodeId, isRelayed: true }])
})

type Handler = (stream: object, connection: unknown) => unknown
