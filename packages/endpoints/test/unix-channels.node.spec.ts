/** An endpoint over a real channel whose only link is cut in the middle. */
import { createHash, randomBytes } from 'node:crypto'
import { createServer, request, type IncomingMessage } from 'node:http'
import { mkdtemp, rm } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { Cable } from '@mycelium/rhizomorph/testing'
import { expect, it } from 'vitest'
import { createEndpoint, serveInstances } from '../src/index.ts'
import { HOST, listening, portOf, SERVICE, until } from './endpoint-kit.ts'

const [SERVER, CLIENT] = ['server', 'client'] as NodeId[] as [NodeId, NodeId]
const DOWNLOAD = randomBytes(8_000_000)

/** A minimal WebSocket server (RFC 6455) that echoes short, unfragmented text frames. */
function echoTexts(request: IncomingMessage, socket: Socket): void {
  const key = `${request.headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`
  const accept = createHash('sha1').update(key).digest('base64')
  const head = 'HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
  socket.write(`${head}Sec-WebSocket-Accept: ${accept}\r\n\r\n`)
  socket.on('data', (frame: Buffer) => {
    const length = frame.readUInt8(1) & 0x7f
    const mask = frame.subarray(2, 6)
    const text = frame.subarray(6, 6 + length).map((byte, at) => byte ^ (mask[at % 4] ?? 0))
    socket.write(Buffer.concat([Buffer.of(frame.readUInt8(0), length), text]))
  })
}

async function connectedByCable(protocol: 'http' | 'tcp' = 'http'): Promise<{
  readonly cable: Cable
  readonly port: number
  readonly stack: AsyncDisposableStack
}> {
  const stack = new AsyncDisposableStack()
  const deps = { clock: createSystemClock(), random: createSystemRandom() }
  const folder = await mkdtemp(join(tmpdir(), 'endpoints-'))
  stack.defer(async () => await rm(folder, { recursive: true }))
  const init = { graceMs: 1_000_000, backoffMs: 1, backoffMsMax: 4 }
  const near = createUnixChannels(deps, { ...init, local: CLIENT, folder: join(folder, 'near') })
  const far = createUnixChannels(deps, { ...init, local: SERVER, folder: join(folder, 'far') })
  for (const provider of [stack.use(near), stack.use(far)]) await provider.start()
  const cable = new Cable({ path: far.socketPath(SERVER) })
  stack.defer(async () => await cable.close())
  await cable.listen({ path: near.socketPath(SERVER) })
  const web = createServer((_, response) => response.end(DOWNLOAD))
  web.on('upgrade', echoTexts)
  const { port } = stack.use(await listening(web))
  const services = { [SERVICE]: { host: HOST, port } }
  const server = stack.use(serveInstances({ ...deps, channels: far }, { services }))
  await server.start()
  const endpoint = createEndpoint(
    { ...deps, channels: near },
    {
      service: SERVICE,
      listen: { host: HOST, port: 0 },
      protocol,
      instances: [{ node: SERVER }],
      policy: { type: 'drain', timeoutMs: 1_000_000 }, // This allows for a busy machine.
    },
  )
  stack.use(endpoint)
  await endpoint.start()
  return { cable, port: portOf(endpoint), stack }
}

async function download(port: number): Promise<IncomingMessage> {
  return await new Promise((resolve, reject) => {
    request({ host: HOST, port }, resolve).once('error', reject).end()
  })
}

it.each(['http', 'tcp'] as const)('%s: memory is not reused under a slow client', async (how) => {
  const { port, stack } = await connectedByCable(how)
  await using _ = stack
  const slow = await download(port)
  for (const answer of [await download(port), slow]) {
    expect(Buffer.concat(await answer.toArray()).equals(DOWNLOAD)).toBe(true)
  }
})

it('a download resumes after its only link is cut', async () => {
  const { cable, port, stack } = await connectedByCable()
  await using _ = stack
  const answer = await download(port)
  const hash = createHash('sha256')
  let bytes = 0
  let cuts = 0
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    hash.update(chunk)
    bytes += chunk.byteLength
    if (bytes < (cuts + 1) * 2_000_000) continue
    cuts++
    cable.cut()
    cable.mend()
  }
  expect([bytes, cuts]).toEqual([DOWNLOAD.byteLength, 4])
  expect(hash.digest('hex')).toBe(createHash('sha256').update(DOWNLOAD).digest('hex'))
})

it('a WebSocket session survives link cuts', async () => {
  const { cable, port, stack } = await connectedByCable()
  await using _ = stack
  const socket = new WebSocket(`ws://${HOST}:${port}/`)
  const got: unknown[] = []
  socket.addEventListener('message', ({ data }) => got.push(data))
  await new Promise((resolve, reject) => {
    socket.addEventListener('open', resolve)
    socket.addEventListener('error', reject)
  })
  for (let turn = 1; turn <= 5; turn++) {
    cable.cut()
    socket.send(`turn ${turn}`) // This is sent while the link is down.
    cable.mend()
    await until(() => got.length === turn)
  }
  expect(got).toEqual(['turn 1', 'turn 2', 'turn 3', 'turn 4', 'turn 5'])
  socket.close()
})
