/** Tests the gateway's DNS forwarder. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import {
  askNameServers,
  type NameServer,
  ownResolverSettings,
  resolveQuery,
} from '../src/ask-name-servers.ts'
import { datagramFrame, readDatagram } from '../src/core/udp-frame.ts'
import { withNames, withProxyArp } from '../src/index.ts'
import { QUESTIONS_MAX } from '../src/name-service.ts'
import { MemorySegment } from './gateway-kit.ts'

const MAC = '52:54:0a:4d:00:01'
const ADDRESS = '10.77.0.1'
const QUESTION = Uint8Array.of(7, 8, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1, 97, 0, 0, 1, 0, 1)

function answerTo(question: Uint8Array, length: number, flags = 0x8180): Uint8Array {
  const answer = new Uint8Array(length)
  answer.set(question.subarray(0, length))
  answer.set([flags >> 8, flags & 0xff], 2)
  return answer
}

/** Starts a DNS server that responds with `answer` over UDP, and with `rest` over TCP. */
async function startServer(
  answer: (question: Uint8Array) => readonly Uint8Array[],
  rest?: (question: Uint8Array) => Uint8Array,
): Promise<NameServer> {
  const stream = createServer((socket) => {
    socket.once('data', (bytes: Buffer) => {
      const all = rest?.(bytes.subarray(2)) ?? new Uint8Array()
      socket.end(Uint8Array.of(all.length >> 8, all.length & 0xff, ...all))
    })
  })
  stream.listen(0, '127.0.0.1')
  await once(stream, 'listening')
  const { port } = stream.address() as { readonly port: number }
  const socket = createSocket('udp4')
  socket.on('message', (question, { port: asker, address }) => {
    for (const one of answer(question)) socket.send(one, asker, address)
  })
  socket.bind(port, '127.0.0.1')
  await once(socket, 'listening')
  onTestFinished(() => {
    socket.close()
    stream.close()
  })
  return { address: '127.0.0.1', port }
}

test('tries the next server if one is unreachable, and ignores unrelated responses', async () => {
  const gone = await startServer(() => [])
  const other = Uint8Array.of(7, 9, ...answerTo(QUESTION, 30).subarray(2))
  const server = await startServer((question) => [other, question, answerTo(question, 40)])
  const answer = await askNameServers(QUESTION, [{ ...gone, address: '127.0.0.2' }, server])
  expect(answer).toEqual(Buffer.from(answerTo(QUESTION, 40)))
  expect(await askNameServers(QUESTION, [])).toBeUndefined()
})

test('retries over TCP when a response is truncated', async () => {
  const cut = (question: Uint8Array): Uint8Array => answerTo(question, 12, 0x8380)
  const whole = await startServer(
    (question) => [cut(question)],
    (question) => answerTo(question, 700),
  )
  expect(await askNameServers(QUESTION, [whole])).toHaveLength(700)
  const deaf = await startServer((question) => [cut(question)])
  expect(await askNameServers(QUESTION, [deaf])).toHaveLength(12)
})

/** Returns a response with one address. */
function addressFor(question: Uint8Array): Uint8Array {
  const record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 192, 0, 2, 7]
  return Uint8Array.of(...answerTo(question, question.length).with(7, 1), ...record)
}

const isBare = (question: Uint8Array): boolean => question.length === QUESTION.length

test('finds a short name although the server fails on it, as systemd-resolved does', async () => {
  const server = await startServer((question) => [
    isBare(question) ? answerTo(question, question.length, 0x8182) : addressFor(question),
  ])
  const answer = await resolveQuery(QUESTION, { servers: [server], searchDomains: ['lan'] })
  expect(answer).toEqual(addressFor(QUESTION))
})

test('asks for the short name itself if a search domain gets no response', async () => {
  const server = await startServer((question) => (isBare(question) ? [addressFor(question)] : []))
  const answer = await resolveQuery(QUESTION, { servers: [server], searchDomains: ['isp.test'] })
  expect(answer).toEqual(Buffer.from(addressFor(QUESTION)))
})

test('reads the name servers of this machine', async () => {
  const path = join(tmpdir(), `resolv-${process.pid}.conf`)
  await writeFile(path, 'nameserver 10.0.0.9\n')
  expect((await ownResolverSettings(path)).servers).toEqual([{ address: '10.0.0.9', port: 53 }])
  expect((await ownResolverSettings(`${path}.missing`)).servers).toEqual([
    { address: '127.0.0.1', port: 53 },
  ])
})

/** Returns a fake guest that sends DNS queries and records the responses. */
function guestOf(ask: (question: Uint8Array) => Promise<Uint8Array | undefined>) {
  const outside = new MemorySegment()
  const segment = withNames(withProxyArp(outside, MAC), { mac: MAC, address: ADDRESS, ask })
  const heard: Uint8Array[] = []
  segment.receive(
    (frames) => heard.push(frames),
    () => {},
  )
  const mac = Uint8Array.from(MAC.split(':'), (part) => Number.parseInt(part, 16))
  const from = { mac: Uint8Array.of(2, 0, 0, 0, 0, 2), address: Uint8Array.of(10, 77, 0, 2) }
  const send = (address: string, port = 53, payload: Uint8Array = QUESTION): Uint8Array => {
    const to = { mac, address: Uint8Array.from(address.split('.'), Number), port }
    const frame = datagramFrame({ from: { ...from, port: 4_000 }, to, payload })
    segment.send(frame)
    return frame
  }
  return { outside, segment, heard, send }
}

test('a gateway answers only DNS queries addressed to it', async () => {
  const answers = [answerTo(QUESTION, 100), undefined, answerTo(QUESTION, 2_000)]
  const { outside, segment, heard, send } = guestOf(() => Promise.resolve(answers.shift()))
  const others = [send('10.77.0.3'), send(ADDRESS, 123), send('9.9.9.9')]
  expect(outside.batches).toEqual(others)
  send(ADDRESS, 53, answerTo(QUESTION, 12)) // This is not a query.
  send(ADDRESS)
  await expect.poll(() => heard.length).toBe(1)
  const answer = readDatagram((heard.shift() ?? new Uint8Array()).subarray(4))
  expect(answer?.payload).toEqual(answerTo(QUESTION, 100))
  expect([answer?.from.port, answer?.to.port]).toEqual([53, 4_000])
  expect(answer?.from.address.join('.')).toBe(ADDRESS)
  // The servers give no response, then one that is too long. The address is a failed gateway's.
  segment.standInFor(['10.77.0.3'])
  heard.length = 0
  for (const flags of [0x8102, 0x8380]) {
    send('10.77.0.3')
    await expect.poll(() => heard.length).toBe(1)
    const { payload = [] } = readDatagram((heard.shift() ?? new Uint8Array()).subarray(4)) ?? {}
    expect([...payload]).toEqual([7, 8, flags >> 8, flags & 0xff, ...QUESTION.subarray(4)])
  }
  expect(outside.batches).toEqual(others)
})

test('drops queries above its limit', async () => {
  const asked: PromiseWithResolvers<undefined>[] = []
  const { heard, send } = guestOf(async () => {
    const pending = Promise.withResolvers<undefined>()
    asked.push(pending)
    return await pending.promise
  })
  for (let count = 0; count <= QUESTIONS_MAX; count++) send(ADDRESS)
  expect(asked).toHaveLength(QUESTIONS_MAX)
  for (const { resolve } of asked) resolve(undefined)
  await expect.poll(() => heard.length).toBe(QUESTIONS_MAX)
  send(ADDRESS)
  expect(asked).toHaveLength(QUESTIONS_MAX + 1)
})

test('tries the next server if the kernel refuses to connect to one', async () => {
  const server = await startServer((question) => [answerTo(question, 40)])
  // The broadcast address of the loopback interface fails as an address without a route does.
  const refused = { ...server, address: '127.255.255.255' }
  expect(await askNameServers(QUESTION, [refused, server])).toHaveLength(40)
})
