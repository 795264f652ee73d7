/** Tests the fabric as a service of an existing libp2p host. */
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import { identify } from '@libp2p/identify'
import type { Connection, Libp2p, PrivateKey, Stream } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { tls } from '@libp2p/tls'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createMembership, type Membership } from '@mycelium/identity'
import { createMemoryStore } from '@mycelium/identity/testing'
import type { Logger, NodeId } from '@mycelium/interface'
import { createLibp2p } from 'libp2p'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { LINGER_MS } from '../src/constants.ts'
import { ask } from '../src/exchange.ts'
import {
  createFabric,
  createSystemClock,
  fabric,
  type FabricService,
  type FabricServiceInit,
  lazyTls,
} from '../src/index.ts'
import { HEARTBEAT, REPEATED_HEARTBEAT } from '../src/ping.ts'
import { STAY } from '../src/duplicate-identity.ts'
import { encodeFrame } from '../src/wire.ts'
import { ElasticClock, isUp, meshed, newKey, whenever } from './kit/hosts.ts'

const DEADLINE = { timeout: 30_000, interval: 10 }
const ECHO = { protocol: '/host/echo/1.0', requestBytes: 3, responseBytes: 3 }
const BYTES = Uint8Array.of(1, 2, 3)
const listen = ['/ip4/127.0.0.1/tcp/0']
const plain = { addresses: { listen }, transports: [tcp()], streamMuxers: [yamux()] }

interface Member {
  readonly membership: Membership
  readonly privateKey: PrivateKey
  readonly host: Libp2p
  readonly fabric: FabricService
}

async function newIdentity(): Promise<Pick<Member, 'membership' | 'privateKey'>> {
  const membership = await createMembership({ store: createMemoryStore() })
  onTestFinished(async () => await membership[Symbol.asyncDispose]())
  return { membership, privateKey: privateKeyFromRaw(membership.nodePrivateKey()) }
}

async function withEcho(host: Libp2p): Promise<Libp2p> {
  onTestFinished(() => host.stop())
  await host.handle(ECHO.protocol, (stream) => {
    stream.addEventListener('message', ({ data }) => void stream.send(data))
  })
  return host
}

async function startMember(init?: FabricServiceInit): Promise<Member> {
  const { membership, privateKey } = await newIdentity()
  const host = await createLibp2p({
    ...plain,
    privateKey,
    connectionEncrypters: [membership.secure(tls()), tls()],
    services: { identify: identify(), membership: membership.service, fabric: fabric(init) },
  })
  return { membership, privateKey, host: await withEcho(host), fabric: host.services.fabric }
}

/** Starts a host that proves its key but not its membership. */
async function startUnproven(privateKey: PrivateKey): Promise<Libp2p> {
  const more = { connectionEncrypters: [tls()], services: { identify: identify() } }
  return await withEcho(await createLibp2p({ ...plain, ...more, privateKey }))
}

async function admit(founder: Member, one: Omit<Member, 'privateKey'>): Promise<void> {
  const { text } = await founder.membership.createToken()
  await one.membership.join(text, { dial: (address) => one.host.dial(multiaddr(address)) })
  const both = [founder.fabric, one.fabric]
  await meshed(both)
  await whenever(both, () => both.every(({ known }) => known.length > 0))
}

async function startPair(init?: FabricServiceInit): Promise<readonly [Member, Member]> {
  const [a, b] = [await startMember(init), await startMember(init)]
  await a.membership.createNetwork({ name: 'meadow' })
  await admit(a, b)
  return [a, b]
}

async function askOver(connection: Connection, exchange = ECHO): Promise<Buffer> {
  const question = new Uint8Array(exchange.requestBytes)
  const init = { exchanges: [exchange], question, timeoutMs: DEADLINE.timeout }
  return (await ask(createSystemClock(), connection, init)).answer
}

async function expectAnswer(from: FabricService, to: FabricService): Promise<void> {
  to.transport('echo').handle(async (_, message) => message)
  expect(await from.transport('echo').request(to.nodeId, BYTES)).toEqual(BYTES)
}

/** Sends a message and closes the stream. Resolves when the stream is no longer open. */
async function sendAndEnd(stream: Stream): Promise<void> {
  stream.send(encodeFrame('message', undefined, [BYTES]))
  await stream.close()
  await vi.waitFor(() => expect(stream.status).not.toBe('open'), DEADLINE)
}

describe('a connection without proof of membership', () => {
  it.for(['a stranger', 'a member'])('from %s is usable only by the host', async (whose) => {
    const [a, b] = await startPair()
    const [heard, told, sent] = [vi.fn(), vi.fn(), vi.fn()]
    a.fabric.transport('news').addEventListener('message', heard)
    a.fabric.addEventListener('peer:addresses', told)
    const other = await startUnproven(whose === 'a member' ? b.privateKey : await newKey())
    await other.handle(
      [HEARTBEAT.protocol, REPEATED_HEARTBEAT.protocol, '/mycelium/echo/1.0'],
      sent,
    )
    const identified = new Promise((resolve) => a.host.addEventListener('peer:identify', resolve))
    const connection = await other.dial(a.host.getMultiaddrs())
    await identified

    for (const exchange of [HEARTBEAT, REPEATED_HEARTBEAT, STAY]) {
      await expect(askOver(connection, exchange)).rejects.toThrow()
    }
    // The reset may come at any step.
    await Promise.allSettled([connection.newStream('/mycelium/news/1.0').then(sendAndEnd)])
    await expectAnswer(a.fabric, b.fabric)
    expect(a.fabric.peers).toMatchObject([{ peer: b.fabric.nodeId }])
    await b.host.stop()
    await whenever([a.fabric], () => a.fabric.peers.length === 0)
    a.fabric.drop(other.peerId.toString() as NodeId, 'a test')
    expect(await askOver(connection)).toHaveLength(ECHO.responseBytes)
    for (const listener of [heard, told, sent]) expect(listener).not.toHaveBeenCalled()
  })

  it('does not stop the fabric from dialling an authenticated one', async () => {
    const [a, b] = await startPair()
    await (await startUnproven(b.privateKey)).dial(a.host.getMultiaddrs())
    await vi.waitFor(() => expect(a.host.getConnections()).toHaveLength(2), DEADLINE)
    b.fabric.forget(a.fabric.nodeId)
    const up = new Promise((resolve) => a.fabric.addEventListener('peer:up', resolve))
    await b.host.hangUp(a.host.peerId)
    await up
    expect(a.fabric.peers).toMatchObject([{ isOutbound: true }])
  })

  it('is not leaked by each dial of a known peer that does not authenticate', async () => {
    const counts: number[] = []
    const logger: Logger = {
      log: (_, event) => {
        if (event === 'dial failed') counts.push(a.host.getConnections().length)
      },
    }
    const a = await startMember({ logger, dialDelayMsMax: 250 })
    const other = await startUnproven(await newKey())
    const connection = await a.host.dial(other.getMultiaddrs())
    a.fabric.learn(other.peerId.toString() as NodeId, other.getMultiaddrs().map(String))
    await vi.waitFor(() => expect(counts.length).toBeGreaterThan(1), DEADLINE)
    expect(new Set(counts)).toEqual(new Set([1]))
    expect(a.fabric.peers).toEqual([])
    expect(await askOver(connection)).toHaveLength(ECHO.responseBytes)
  })
})

describe('the service', () => {
  it('talks to a standalone fabric until that node is revoked', async () => {
    const a = await startMember()
    await a.membership.createNetwork({ name: 'meadow' })
    const { membership, privateKey } = await newIdentity()
    const connectionEncrypters = [membership.secure(lazyTls())]
    const services = { membership: membership.service }
    await using own = createFabric({}, { privateKey, listen, connectionEncrypters, services })
    await own.start()
    await admit(a, { membership, host: own.libp2p, fabric: own })
    await expectAnswer(own, a.fabric)
    await a.membership.revoke({ node: own.nodeId }, 'compromised')
    await whenever([a.fabric], () => !isUp(a.fabric, own.nodeId))
  })

  it('leaves a second connection to a member open for the host', async () => {
    const clock = new ElasticClock()
    const [a, b] = await startPair({ clock, pingTimeoutMs: 600_000 })
    await a.host.dial(b.host.getMultiaddrs(), { force: true })
    const connections = [...a.host.getConnections()]
    for (let round = 0; round < 5; round++) {
      for (const connection of connections) await askOver(connection)
      clock.elapse(LINGER_MS)
    }
    expect(connections.map(({ status }) => status)).toEqual(['open', 'open'])
  })

  it("tolerates a drop in the tick in which a stream opens, with the host's yamux", async () => {
    const [a, b] = await startPair()
    a.fabric.transport('news').send(b.fabric.nodeId, BYTES)
    a.fabric.drop(b.fabric.nodeId, 'a test')
    await whenever([b.fabric], () => b.fabric.peers.length === 0)
    expect(a.fabric.peers).toEqual([])
  })

  it('stops and restarts with its host, and does not notify removed listeners', async () => {
    const [a, b] = await startPair()
    const [kept, removed] = [vi.fn(), vi.fn()]
    for (const listener of [kept, removed]) a.fabric.addEventListener('peer:down', listener)
    a.fabric.removeEventListener('peer:down', removed)
    await a.host.stop()
    expect([kept.mock.calls.length, removed.mock.calls.length]).toEqual([1, 0])
    await a.host.start()
    await meshed([a.fabric, b.fabric])
    await expectAnswer(b.fabric, a.fabric)
  })

  it('refuses a host that would not authenticate membership or enforce its end', async () => {
    const { membership, privateKey } = await newIdentity()
    const proof = membership.secure(tls())
    const options = { privateKey, services: { fabric: fabric() } }
    for (const connectionEncrypters of [[], [tls()], [tls(), proof]]) {
      const made = createLibp2p({ ...options, connectionEncrypters })
      await expect(made).rejects.toThrow(/^connectionEncrypters must begin with/)
    }
    const made = createLibp2p({ ...options, connectionEncrypters: [proof] })
    await expect(made).rejects.toThrow('required capability "/mycelium/membership/1.0"')
  })
})
