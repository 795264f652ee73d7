import { randomBytes } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { NodeId } from '@mycelium/interface'
import { afterEach, beforeEach, expect, it } from 'vitest'
import {
  certifyNodeKey,
  dialLinkRelay,
  type RendezvousPoint,
  startLinkRelay,
} from '../src/index.ts'
import { encodeRequest } from '../src/introduction-wire.ts'
import { MemberNet, type NetMember } from '../src/testing/member-net.ts'
import { exchange, INIT, open, until } from './member-harness.ts'

const HOST = '127.0.0.1'
/** Nothing listens at this address, as if a router were in the way. */
const HIDDEN = '127.0.0.201'
const KEYS = {
  nodeOf: (key: Uint8Array) => Buffer.from(key).toString('base64url') as NodeId,
  keyOf: (node: NodeId) => Buffer.from(node, 'base64url'),
}

let ends: AsyncDisposableStack
beforeEach(() => void (ends = new AsyncDisposableStack()))
afterEach(() => ends.disposeAsync())

/** All three members use the point of the third, whose key also serves an outside relay. */
async function setUp() {
  const points: RendezvousPoint[] = []
  const init = { ...INIT, rendezvous: () => points }
  const net = await ends.use(new MemberNet([init, init, init])).start()
  const [opener, acceptor, third] = net.members as [NetMember, NetMember, NetMember]
  acceptor.hosts = [HIDDEN]
  points.push({ node: third.node, host: HOST, port: third.channels.port ?? 0 })
  const startOutside = async (port = 0) => {
    const trust = { ...KEYS, mayLink: (node: NodeId) => !net.outcasts.has(node) }
    const serve = (socket: Duplex, from: NodeId): void => void socket.end(from)
    const credentials = certifyNodeKey('relay', third.seed)
    const relay = await startLinkRelay(
      { trust, serve },
      { credentials, listen: { hosts: [HOST], port } },
    )
    points[0] = { node: third.node, host: HOST, port: relay.port }
    return ends.use(relay)
  }
  return { net, opener, acceptor, third, points, startOutside }
}

it('meets at a member, and carries nothing there once a direct link works', async () => {
  const world = await setUp()
  const { near, far } = await open(world)
  const names = (): string =>
    near
      .links()
      .filter(({ share }) => share > 0)
      .map(({ name }) => name)
      .join()
  expect(names()).toBe(`through ${world.third.node}`)
  await exchange(near, far)
  world.acceptor.hosts = [HOST]
  world.net.wires.disconnect(world.opener.node, world.acceptor.node)
  world.net.wires.connect(world.opener.node, world.acceptor.node)
  await until(() => names() === `${HOST}:${world.acceptor.channels.port}`)
  await exchange(far, near)
})

it('meets at the opener, if only that accepts connections', async () => {
  const world = await setUp()
  world.points[0] = { node: world.opener.node, host: HOST, port: world.opener.channels.port ?? 0 }
  const { near, far } = await open(world)
  expect(near.links()).toMatchObject([{ name: `through ${world.opener.node}` }])
  await exchange(near, far)
})

it('meets at an outside relay, also after its restart', async () => {
  const world = await setUp()
  const relay = await world.startOutside()
  const { near, far } = await open(world)
  await relay[Symbol.asyncDispose]()
  await until(() => near.state === 'suspended')
  await world.startOutside(relay.port)
  await exchange(near, far)
})

it('connects to no relay that only the peer names', async () => {
  const { net, opener, acceptor } = await setUp()
  const request = encodeRequest({ op: 'meet', id: randomBytes(16), at: opener.node })
  await expect(net.wires.transports[0]?.request(acceptor.node, request)).rejects.toMatchObject({
    remoteCode: 'ERR_RHIZOMORPH_NO_RELAY',
  })
})

it('serves only the nodes that an outside relay knows, and only under its key', async () => {
  const { net, opener, points, startOutside } = await setUp()
  await startOutside()
  const credentials = certifyNodeKey('member', opener.seed)
  const dial = (change = {}) =>
    dialLinkRelay({ trust: KEYS }, { credentials, relay: { ...points[0]!, ...change } })
  expect(await text(await dial())).toBe(opener.node)
  await expect(dial({ node: opener.node })).rejects.toMatchObject({
    code: 'ERR_RHIZOMORPH_PEER_KEY',
  })
  net.outcasts.add(opener.node)
  expect(await text(await dial()).catch(() => '')).toBe('')
})
