/** Tests lanes over bad routes and to misbehaving nodes. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { pipeline, Transform } from 'node:stream'
import { ConnectionFailures } from '@mycelium/interface/net'
import { describe, expect, onTestFinished, test } from 'vitest'
import { decodeInvitation, encodeInvitation, LANE_PURPOSE } from '../src/native/invitation.ts'
import { Guest, noRing } from './nbd-kit.ts'
import { A, B, ID, MIB, Network } from './storage-kit.ts'

const BLOCK = 4096
const DETOUR = '127.0.0.77'

/** Simulates a route that drops large packets: a lane to B opens, and stalls at its first write. */
async function startBehindNarrowWay(network: Network, onStuck: () => void): Promise<void> {
  await network.start(B, { lanes: { hosts: ['127.0.0.1'], reachable: () => [DETOUR] } })
  const { channels } = network.nodes.get(A)!
  const channel = await channels.open(B, `${LANE_PURPOSE}${ID}.${'0'.repeat(32)}`)
  const { port } = decodeInvitation((await channel.receive().next()).value!.bytes)
  const server = createServer((socket) => {
    const narrows = new Transform({
      transform: (bytes: Buffer, _, pass) => (bytes.length < BLOCK ? pass(null, bytes) : onStuck()),
    })
    pipeline(socket, narrows, connect(port, '127.0.0.1'), socket, () => {})
    onTestFinished(() => void socket.destroy())
  })
  await once(server.listen(port, DETOUR), 'listening')
  onTestFinished(() => void server.close())
  await network.engine(A).create(ID, { sizeBytes: MIB }, [B])
}

test('the sender of an invitation cannot choose the ticket that the owner sends to hosts', () => {
  const message = encodeInvitation({ key: randomBytes(32), port: 1, hosts: ['a'] })
  expect(Buffer.from(message).includes(Buffer.from(decodeInvitation(message).ticket))).toBe(false)
})

describe.skipIf(noRing)(`the port of lanes ${noRing}`, () => {
  test('is replaced by a free one if it is taken', async () => {
    await using other = createServer().listen(0, '127.0.0.1')
    await once(other, 'listening')
    const { port } = other.address() as AddressInfo
    const used: number[] = []
    await using network = await Network.of([A])
    const onFallback = (free: number): void => void used.push(free)
    await network.start(B, { lanes: { hosts: ['127.0.0.1'], port, onFallback } })
    await network.engine(A).create(ID, { sizeBytes: MIB }, [B])
    await using guest = await Guest.on(network, A)
    await guest.natively()
    expect(used).toEqual([expect.any(Number)])
  })

  test('is recorded while connections to it fail', async () => {
    // Each failure seems to come 10 s after the last.
    let now = 0
    const clock = { now: () => (now += 10_000), schedule: () => () => {} }
    const laneFailures = new ConnectionFailures({ clock })
    let host = '127.0.66.2'
    await using network = await Network.of([])
    await network.start(A, {}, { laneFailures })
    await network.start(B, { lanes: { hosts: ['127.0.0.1'], reachable: () => [host] } })
    await network.engine(A).create(ID, { sizeBytes: MIB }, [B])
    await using guest = await Guest.on(network, A)
    while (laneFailures.lasting.length === 0) await guest.write(0, randomBytes(BLOCK))
    expect(laneFailures.lasting[0]?.addresses.join()).toMatch(/^127\.0\.66\.2:\d+$/)
    host = '127.0.0.1'
    await guest.natively()
    expect(laneFailures.lasting).toEqual([])
  })
})

describe.skipIf(noRing)(`a stuck lane (native replica connection) ${noRing}`, () => {
  test('gets no more writes, even if its delegation ended for another reason', async () => {
    await using network = await Network.of([])
    await network.start(A, { slowMs: 600_000 })
    const stuck = Promise.withResolvers<void>()
    await startBehindNarrowWay(network, stuck.resolve)
    await using guest = await Guest.on(network, A)
    await guest.natively()
    const writing = guest.write(0, randomBytes(BLOCK))
    await stuck.promise
    await Promise.all([writing, guest.attachment.volume.flush()])
    const before = network.engine(A).nativeRequests
    for (let count = 0; count < 300; count++) await guest.write(0, randomBytes(BLOCK))
    expect(network.engine(A).nativeRequests).toBe(before)
  })

  test('is logged, and bypassed for longer each time', async () => {
    await using network = await Network.of([])
    await network.start(A, { slowMs: 1_000 })
    let stuck = 0
    await startBehindNarrowWay(network, () => stuck++)
    await using guest = await Guest.on(network, A)
    const pauses = (): string[] => network.logged.join().match(/(?<="pauseMs":)\d+/g) ?? []
    while (!pauses().includes('1000')) {
      await guest.write(0, randomBytes(BLOCK))
      expect(stuck).toBeLessThanOrEqual(pauses().length + 1)
    }
  })
})

test.skipIf(noRing)(`a spare address admits a lane only if no other does ${noRing}`, async () => {
  await using network = await Network.of([A])
  const hosts = [DETOUR, '127.0.0.1']
  await network.start(B, { lanes: { hosts, isSpare: (address) => address === DETOUR } })
  const { channels } = network.nodes.get(A)!
  const admitted = async (dialled: readonly string[]): Promise<string> => {
    const channel = await channels.open(B, `${LANE_PURPOSE}${ID}.${'0'.repeat(32)}`)
    const { port, ticket } = decodeInvitation((await channel.receive().next()).value!.bytes)
    const sockets = dialled.map((host) => connect(port, host).on('error', () => {}))
    onTestFinished(() => sockets.forEach((socket) => socket.destroy()))
    await Promise.all(sockets.map((socket) => once(socket, 'connect')))
    for (const socket of sockets) socket.write(ticket)
    return await Promise.any(sockets.map((one, at) => once(one, 'data').then(() => dialled[at]!)))
  }
  expect(await admitted(hosts)).toBe('127.0.0.1')
  expect(await admitted([DETOUR])).toBe(DETOUR)
})
