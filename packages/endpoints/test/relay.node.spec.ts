/** Tests an endpoint over two direct links and a relay, which fail one after another. */
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type Server } from 'node:http'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import type { BulkChannel } from '@mycelium/interface'
import type { LinkedChannel } from '@mycelium/rhizomorph'
import { MemberNet, type NetMember } from '@mycelium/rhizomorph/testing'
import { afterEach, expect, it } from 'vitest'
import { createEndpoint, type Endpoint } from '../src/endpoint.ts'
import { type InstanceServer, serveInstances } from '../src/instance-server.ts'

const HALF = randomBytes(4 * 2 ** 20)
let open = new AsyncDisposableStack()
afterEach(async () => {
  await open.disposeAsync()
  open = new AsyncDisposableStack()
})

/** A web service that serves its name, a download in two halves, and an echo after an upgrade. */
class Web {
  readonly server: Server
  readonly goOn = Promise.withResolvers<void>()

  constructor(name: string) {
    this.server = createServer((asked, response) => {
      if (asked.url !== '/download') return void response.end(name)
      response.write(HALF)
      void this.goOn.promise.then(() => response.end(HALF))
    })
    this.server.on('upgrade', (_, socket) => {
      socket.write(
        'HTTP/1.1 101 Switching Protocols\r\nUpgrade: echo\r\nConnection: Upgrade\r\n\r\n',
      )
      socket.on('error', () => {}) // The client sees the error.
      socket.pipe(socket)
    })
  }

  async listen(): Promise<{ readonly host: string; readonly port: number }> {
    this.server.listen(0, '127.0.0.1')
    await once(this.server, 'listening')
    return { host: '127.0.0.1', port: (this.server.address() as AddressInfo).port }
  }
}

async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) {
    await new Promise((resolve) => {
      setImmediate(resolve)
    })
  }
}

async function serve(net: MemberNet, member: NetMember, name: string): Promise<Web> {
  const web = new Web(name)
  const target = await web.listen()
  const deps = { channels: member.channels, clock: net.clock }
  const server: InstanceServer = serveInstances(deps, { services: { web: target } })
  await server.start()
  open.defer(async () => {
    await server.stop()
    web.server.closeAllConnections()
    web.server.close()
  })
  return web
}

async function get(port: number, path: string): Promise<IncomingMessage> {
  const asked = request({ host: '127.0.0.1', port, path, agent: false })
  asked.end()
  const [response] = (await once(asked, 'response')) as [IncomingMessage]
  return response
}

async function upgrade(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1')
  socket.write('GET /echo HTTP/1.1\r\nHost: web\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n')
  const [head] = (await once(socket, 'data')) as [Buffer]
  expect(head.toString()).toMatch(/^HTTP\/1\.1 101 /)
  return socket
}

async function echo(socket: Socket, word: string): Promise<string> {
  socket.write(word)
  const [bytes] = (await once(socket, 'data')) as [Buffer]
  return bytes.toString()
}

it('streams survive losing a relay and a path, and requests survive losing a node', async () => {
  const init = { retryMs: 1, backoffMs: 1, backoffMsMax: 4 }
  const net = open.use(new MemberNet([init, init, init, { ...init, isRelay: true }]))
  const [client, first, second, relay] = (await net.start()).members
  if (!client || !first || !second || !relay) throw new Error('a member is missing')
  const wires = [await net.wireTo(first), await net.wireTo(first)]
  first.hosts = wires.map(({ host }) => host)
  client.relays = [relay.node]
  const web = await serve(net, first, 'first')
  await serve(net, second, 'second')
  const endpoint: Endpoint = createEndpoint(
    { channels: client.channels, clock: net.clock },
    {
      service: 'web',
      listen: { host: '127.0.0.1', port: 0 },
      protocol: 'http',
      instances: [{ node: first.node }],
    },
  )
  await endpoint.start()
  open.defer(async () => await endpoint.stop())
  const { port } = endpoint.address as { readonly port: number }

  const response = await get(port, '/download')
  const hash = createHash('sha256')
  let bytes = 0
  response.on('data', (chunk: Buffer) => {
    hash.update(chunk)
    bytes += chunk.byteLength
  })
  const session = await upgrade(port)
  const carrying = (): LinkedChannel[] =>
    client.channels.channels.filter(({ remote }: BulkChannel) => remote === first.node)
  await until(() => bytes === HALF.byteLength && carrying()[0]?.links().length === 3)
  expect(await echo(session, 'before')).toBe('before')

  await relay.channels.stop()
  wires[0]?.cable.cut()
  await until(() => carrying()[0]?.links().length === 1)
  expect(await echo(session, 'after')).toBe('after')
  web.goOn.resolve()
  await once(response, 'end')
  expect(hash.digest('hex')).toBe(createHash('sha256').update(HALF).update(HALF).digest('hex'))
  session.destroy()

  endpoint.setInstances([{ node: first.node }, { node: second.node }])
  await first.channels.stop()
  for (let round = 0; round < 4; round++) {
    expect(await text(await get(port, '/'))).toBe('second')
  }
})
