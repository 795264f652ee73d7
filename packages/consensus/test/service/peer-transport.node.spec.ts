import { randomBytes } from 'node:crypto'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, test } from 'vitest'
import { SEND_QUEUE_BYTES_MAX, SEND_QUEUE_MAX } from '../../src/constants.ts'
import { CONSENSUS_MESSAGE_BYTES, createVerifier, peerTransport } from '../../src/index.ts'
import { createSites, PATIENCE, startHost } from './host-kit.ts'

const PROTOCOL = '/mycelium/peer-transport/default/1.0'

async function startPair() {
  const sites = await createSites(2)
  const service = peerTransport({ peers: sites.map(({ address }) => address) })
  const hosts = await Promise.all(sites.map((site) => startHost(site, service)))
  const [ann, bob] = [hosts[0]!.services.service, hosts[1]!.services.service]
  const received: Uint8Array[] = []
  bob.addEventListener('message', ({ detail }) => received.push(detail.message))
  const connected = (): Promise<void> =>
    expect.poll(() => [ann.peers(), bob.peers()], PATIENCE).toEqual([[bob.self], [ann.self]])
  await connected()
  return { sites, hosts, ann, bob, received, connected }
}

test('messages of up to the greatest size arrive whole and in order', async () => {
  const { ann, bob, received } = await startPair()
  const sent = [0, 1, CONSENSUS_MESSAGE_BYTES, 4].map((length) => randomBytes(length))
  for (const message of sent) expect(ann.send(bob.self, message)).toBe(true)
  expect(() => ann.send(bob.self, new Uint8Array(CONSENSUS_MESSAGE_BYTES + 1))).toThrow(RangeError)
  await expect.poll(() => received.length, PATIENCE).toBe(sent.length)
  expect(sent.map((message, at) => message.compare(received[at]!))).toEqual([0, 0, 0, 0])
})

test.each([
  ['bytes', 2 ** 20 - 4, SEND_QUEUE_BYTES_MAX / 2 ** 20],
  ['messages', 1, SEND_QUEUE_MAX - 1],
])('the queue is bounded in %s, and drains', async (_, length, expected) => {
  const { ann, bob, received } = await startPair()
  // This fills the stream's window. Nothing drains before the next tick.
  ann.send(bob.self, new Uint8Array(length === 1 ? 2 ** 20 : 0))
  let count = 0
  while (count <= expected && ann.send(bob.self, new Uint8Array(length))) count++
  expect(count).toBe(expected)
  await expect.poll(() => received.length, PATIENCE).toBe(count + 1)
  expect(ann.send(bob.self, new Uint8Array(length))).toBe(true)
})

test('peers find each other again after a cut connection and after a restart', async () => {
  const { hosts, ann, bob, connected } = await startPair()
  for (const host of hosts) {
    for (const connection of host.getConnections()) connection.abort(new Error('cut'))
    await expect.poll(() => ann.peers().length + bob.peers().length, PATIENCE).toBeLessThan(2)
    await connected()
    await host.stop()
    await expect.poll(() => [ann.peers(), bob.peers()], PATIENCE).toEqual([[], []])
    await host.start()
    await connected()
  }
})

test('the stream of a stranger, and one with an oversized message, are reset', async () => {
  const [first, second, listener] = await createSites(3)
  const host = await startHost(listener!, peerTransport({ peers: [second!.id] }))
  const received: unknown[] = []
  host.services.service.addEventListener('message', ({ detail }) => received.push(detail))
  for (const [site, length] of [
    [first!, 1],
    [second!, CONSENSUS_MESSAGE_BYTES + 1],
  ] as const) {
    const dialler = await startHost(site, () => ({}))
    const stream = await dialler.dialProtocol(multiaddr(listener!.address), PROTOCOL)
    const frame = Buffer.alloc(5)
    frame.writeUInt32BE(length)
    if (stream.status === 'open') stream.send(frame)
    await expect.poll(() => stream.status, PATIENCE).toBe('reset')
  }
  expect(received).toEqual([])
  expect(Object.keys(host.services.service.unreachable)).toEqual([second!.id])
})

test("a verifier works with a plain host's transport and key", async () => {
  const { sites, ann, bob } = await startPair()
  const compute = async (): Promise<Uint8Array> => Uint8Array.of(42)
  await using asker = createVerifier({ signer: sites[0]!.privateKey, transport: ann, compute })
  await using worker = createVerifier({ signer: sites[1]!.privateKey, transport: bob, compute })
  await Promise.all([asker.start(), worker.start()])
  const task = { program: 'answer', input: new Uint8Array() }
  const { output } = await asker.verify(task, { peers: [ann.self, bob.self] })
  expect([...output]).toEqual([42])
})
