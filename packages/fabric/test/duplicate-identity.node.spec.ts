import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ask } from '../src/exchange.ts'
import { createSystemClock, createSystemRandom } from '../src/index.ts'
import type { Fabric, FabricInit, TwinsFound } from '../src/index.ts'
import { HEARTBEAT, pingConnection, REPEATED_HEARTBEAT } from '../src/ping.ts'
import { STAY, YIELD } from '../src/duplicate-identity.ts'
import { ElasticClock, meshed, newFabric, newKey } from './kit/hosts.ts'

const PATIENCE = { timeout: 60_000, interval: 10 }
const deps = { clock: createSystemClock(), random: createSystemRandom() }

async function start(init: Partial<FabricInit> = {}, ageMs = 0) {
  const clock = new ElasticClock()
  const fabric = await newFabric(init, clock)
  clock.elapse(ageMs)
  onTestFinished(() => fabric.stop())
  const found: TwinsFound[] = []
  fabric.addEventListener('twins', ({ detail }) => found.push(detail))
  await fabric.start()
  return Object.assign(fabric, { found })
}

async function connect(from: Fabric, to: Fabric): Promise<void> {
  from.learn(to.nodeId, to.addresses)
  await meshed([from, to])
}

/** Starts a node and a peer that observes it, whose steps the test triggers by hand. */
async function witnessed(init: Partial<FabricInit> = {}) {
  const [node, witness] = [await start(init), await start()]
  await connect(node, witness)
  const connection = witness.libp2p.getConnections()[0]!
  const { life } = await pingConnection(connection, deps, PATIENCE.timeout)
  const name = Buffer.concat([Buffer.from(life!.name, 'hex')], STAY.requestBytes)
  const tell = async (exchange: typeof STAY, ...parts: Buffer[]): Promise<Buffer> => {
    const question = Buffer.concat(parts)
    const asked = { exchanges: [exchange], question, timeoutMs: PATIENCE.timeout }
    return (await ask(deps.clock, connection, asked)).answer
  }
  return { name, tell, hasYielded: () => node.found.some(({ role }) => role === 'younger') }
}

describe('two processes with one key', () => {
  it.each(['older', 'younger'])('the older survives if the %s connects first', async (first) => {
    const privateKey = await newKey()
    const [older, younger] = [await start({ privateKey }, 600_000), await start({ privateKey })]
    const witness = await start()
    older.transport('who').handle(async () => Uint8Array.of(1))
    const [one, other] = first === 'older' ? [older, younger] : [younger, older]
    await connect(one, witness)
    other.learn(witness.nodeId, witness.addresses)
    await vi.waitUntil(() => younger.found.length > 0, PATIENCE)
    const about = { node: older.nodeId, witness: witness.nodeId }
    expect(witness.found[0]).toMatchObject({ ...about, role: 'witness' })
    expect(older.found[0]).toEqual({ ...about, role: 'older', youngerHost: '127.0.0.1' })
    expect(younger.found).toEqual([{ ...about, role: 'younger', olderHost: '127.0.0.1' }])
    expect([...(await witness.transport('who').request(older.nodeId, []))]).toEqual([1])
    expect(younger.peers).toEqual([])
    await expect(younger.libp2p.dial(witness.libp2p.getMultiaddrs())).rejects.toThrow()
  })

  it('exactly one survives if observers disagree about which is older', async () => {
    const privateKey = await newKey()
    const [one, two] = [await witnessed({ privateKey }), await witnessed({ privateKey })]
    const [ofOne, ofTwo] = [await one.tell(STAY, two.name), await two.tell(STAY, one.name)]
    await Promise.allSettled([one.tell(YIELD, two.name, ofTwo), two.tell(YIELD, one.name, ofOne)])
    expect(one.hasYielded()).toBe(!two.hasYielded())
  })
})

it('a node without a duplicate cannot be made to yield by a peer', async () => {
  const [node, other] = [await witnessed(), await witnessed()]
  await expect(node.tell(YIELD, other.name, await other.tell(STAY, node.name))).rejects.toThrow()
  await expect(node.tell(STAY, node.name)).rejects.toThrow()
  await expect(node.tell(YIELD, other.name, await node.tell(STAY, other.name))).rejects.toThrow()
  expect(node.hasYielded()).toBe(false)
})

it('a peer without the heartbeat protocol is checked with the libp2p ping', async () => {
  const [node, old] = [await start(), await start()]
  await old.libp2p.unhandle([HEARTBEAT.protocol, REPEATED_HEARTBEAT.protocol])
  await connect(node, old)
  await vi.waitUntil(() => node.roundTripMs(old.nodeId) !== undefined, PATIENCE)
  expect(node.clocks).toEqual([])
})

const RARELY = { heartbeatMs: 600_000 }

async function connectedEnds(unhandled: readonly string[] = []) {
  // After its first ping, the fabric itself must not use the stream.
  const nodes = [await start(RARELY), await start(RARELY)] as const
  for (const { libp2p } of nodes) await libp2p.unhandle([...unhandled])
  await connect(...nodes)
  await vi.waitUntil(() => nodes.every(({ peers }) => peers[0]?.roundTripMs), PATIENCE)
  return nodes.flatMap(({ libp2p }) => libp2p.getConnections())
}

it('heartbeats keep one stream in each direction, and replace one that was reset', async () => {
  const ends = await connectedEnds()
  const ping = () => pingConnection(ends[0]!, deps, PATIENCE.timeout)
  const outbound = () => ends[0]!.streams.filter(({ direction }) => direction === 'outbound')
  await Promise.all([ping(), ping(), ping()])
  await vi.waitUntil(() => ends.every(({ streams }) => streams.length === 2), PATIENCE)
  const [kept] = outbound()
  for (let count = 0; count < 20; count++) await ping()
  expect(outbound()).toContain(kept)
  kept!.abort(new Error('a test'))
  expect(await ping()).toHaveProperty('life')
})

it('heartbeats with a peer of an older release leak no streams', async () => {
  const ends = await connectedEnds([REPEATED_HEARTBEAT.protocol])
  for (let count = 0; count < 20; count++) await pingConnection(ends[0]!, deps, PATIENCE.timeout)
  await vi.waitUntil(() => ends.every(({ streams }) => streams.length === 0), PATIENCE)
})

it('resets a stream on which a peer sends several heartbeats at once', async () => {
  const [end] = await connectedEnds()
  const question = new Uint8Array(2 * HEARTBEAT.requestBytes)
  const init = { exchanges: [REPEATED_HEARTBEAT], question, timeoutMs: PATIENCE.timeout }
  await expect(ask(deps.clock, end!, init)).rejects.toThrow('the stream was closed')
})
