import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  createServer as createHttpServer,
  type IncomingMessage,
  request,
  type RequestOptions,
} from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import { connect, createServer, type Server, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import type { MessageTransport } from '@mycelium/interface'
import { bulkChannelCases } from '@mycelium/interface/testing'
import { afterEach, describe, expect, it } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { GREETING_MAX } from '../src/channel-acceptor.ts'
import { TOKEN_MS } from '../src/core/introductions.ts'
import { IntroductionError } from '../src/errors.ts'
import { decodeAnswer, decodeRequest, encodeRequest } from '../src/introduction-wire.ts'
import type { LinkedChannel } from '../src/linked-channel.ts'
import { createNodeCertificate } from '../src/self-signed-certificate.ts'
import { dialTls } from '../src/tls-sockets.ts'
import { Cable } from '../src/testing/cable.ts'
import { MemberNet, type NetMember } from '../src/testing/member-net.ts'
import {
  dialWebSocket,
  WEB_SOCKET_MESSAGE_BYTES_MAX,
  WEB_SOCKET_PATH,
  WebSocketStream,
} from '../src/web-sockets.ts'
import { createNet, exchange, INIT, open, setupOver, until } from './member-harness.ts'

const HOST = '127.0.0.1'
/** An address on which nothing listens. */
const NOWHERE = '127.0.0.99'
const webSockets = { port: 0 }

describe('a channel inside a WebSocket satisfies the contract', () => {
  for (const { name, run } of bulkChannelCases) {
    it(name, () => run(async () => await setupOver(await createNet(1, { webSockets }))))
  }
})

/** Cleanup functions for whatever a test created besides the members. */
const closing: (() => void)[] = []
afterEach(() => {
  for (const close of closing.splice(0)) close()
})

/** Starts `server`, and returns its port and a function that cuts all its connections. */
async function listen(
  server: Server,
  address = { host: HOST, port: 0 },
): Promise<{ readonly port: number; readonly cut: () => void }> {
  const sockets = new Set<Socket>()
  server.on('connection', (socket) => sockets.add(socket))
  const cut = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  closing.push(() => server.close(), cut)
  server.listen(address)
  await once(server, 'listening')
  return { port: (server.address() as { readonly port: number }).port, cut }
}

/** Forwards the same port at `host` to one of the member's ports. */
async function lead(member: NetMember, host: string, to: 'port' | 'webSocketPort'): Promise<Cable> {
  const port = member.channels[to] ?? 0
  const cable = new Cable({ host: HOST, port })
  closing.push(() => void cable.close())
  await cable.listen({ host, port })
  return cable
}

const linksOf = (channel: LinkedChannel): string[] => channel.links().map(({ name }) => name)

describe('links inside WebSockets are the fallback', () => {
  it('when the direct port is closed; once it is open, new links are direct', async () => {
    const world = await createNet(1, { webSockets })
    const { acceptor, opener, cables } = world
    const [host = ''] = acceptor.hosts
    const { near, far } = await open(world)
    expect(linksOf(near)).toEqual([`ws://${host}:${acceptor.channels.webSocketPort}`])
    expect(linksOf(far as LinkedChannel)).toEqual([expect.stringMatching(/^ws:\/\/127.0.0.1:\d+$/)])
    await lead(acceptor, host, 'port')
    await until(() => near.links().length === 2)
    cables[0]?.cut()
    await until(() => near.links().length === 1)
    cables[0]?.mend()
    await exchange(near, far)
    const second = await opener.channels.open(acceptor.node, 'test/second')
    for (const channel of [near, second]) {
      expect(linksOf(channel)).toContain(`${host}:${acceptor.channels.port}`)
    }
  })

  it('when packets to the direct port are dropped; only the first channel waits', async () => {
    const world = await createNet(1, { webSockets })
    const { net, acceptor, opener } = world
    const [host = ''] = acceptor.hosts
    const silent = createServer()
    await listen(silent, { host, port: acceptor.channels.port ?? 0 })
    const tried = once(silent, 'connection')
    const opening = open(world)
    await tried
    net.clock.jump(TOKEN_MS / 4)
    const second = await opener.channels.open(acceptor.node, 'test/second')
    for (const channel of [(await opening).near, second]) {
      expect(linksOf(channel)).toEqual([expect.stringMatching(/^ws:/)])
    }
  })

  it('when a direct link is lost, also without the fabric', async () => {
    const world = await createNet(0, { webSockets })
    const { net, acceptor, opener } = world
    acceptor.hosts = [NOWHERE]
    const cable = await lead(acceptor, NOWHERE, 'port')
    await lead(acceptor, NOWHERE, 'webSocketPort')
    const { near, far } = await open(world)
    expect(linksOf(near)).toContain(`${NOWHERE}:${acceptor.channels.port}`)
    net.wires.disconnect(opener.node, acceptor.node)
    cable.cut()
    await until(() => linksOf(near)[0] === `ws://${NOWHERE}:${acceptor.channels.webSocketPort}`)
    await exchange(near, far)
  })

  it('and can be requested exclusively', async () => {
    const world = await createNet(0, { webSockets })
    const { acceptor, opener } = world
    await open(world)
    const link = `ws://${HOST}:${acceptor.channels.webSocketPort}`
    const one = await opener.channels.open(acceptor.node, 'test/one', { link })
    expect(linksOf(one)).toEqual([link])
  })

  it('through a TLS-terminating proxy that disconnects midway: nothing is lost', async () => {
    let port = 0
    let cutAfter = 500_000
    const proxy = createProxy(() => port)
    const { port: proxyPort, cut } = await listen(proxy)
    proxy.on('forwarded', (bytes: number) => {
      cutAfter -= bytes
      if (cutAfter < 0 && cutAfter + bytes >= 0) cut()
    })
    const address = `wss://${HOST}:${proxyPort}`
    const world = await createNet(0, { webSockets: { port: 0, addresses: [address] } })
    port = world.acceptor.channels.webSocketPort ?? 0
    world.acceptor.hosts = [NOWHERE]
    const { near, far } = await open(world)
    const gaps: unknown[] = []
    near.addEventListener('resumed', (event) => gaps.push(event))
    await exchange(near, far)
    expect(linksOf(near)).toEqual([address])
    expect(gaps).toHaveLength(1)
  })
})

/** Creates a plain reverse proxy, which terminates HTTPS and forwards HTTP to a local port. */
function createProxy(to: () => number): Server {
  const { certificate: cert, privateKey: key } = createNodeCertificate('proxy')
  const server = createHttpsServer({ cert, key })
  server.on('upgrade', ({ url: path, headers }: IncomingMessage, near: Duplex) => {
    const onward = request({ host: HOST, port: to(), path, headers })
    onward.end()
    onward.on('upgrade', ({ rawHeaders }, far) => {
      const lines = rawHeaders.map((text, index) => text + (index % 2 === 0 ? ': ' : '\r\n'))
      near.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`)
      near.on('data', ({ byteLength }: Buffer) => server.emit('forwarded', byteLength))
      for (const [one, other] of [
        [near, far],
        [far, near],
      ] as const) {
        one.on('error', () => {}) // The other end sees it close.
        one.on('close', () => other.destroy())
        one.pipe(other)
      }
    })
  })
  return server
}

describe('the stream in a WebSocket', () => {
  it('splits data that is too long for one message, and buffers little unread data', async () => {
    const server = createHttpServer()
    const { port } = await listen(server)
    const sockets = new WebSocketServer({ server, maxPayload: WEB_SOCKET_MESSAGE_BYTES_MAX })
    const accepted = once(sockets, 'connection') as Promise<[WebSocket]>
    const near = await dialWebSocket(`ws://${HOST}:${port}`, AbortSignal.timeout(60_000))
    const far = new WebSocketStream((await accepted)[0])
    const sent = randomBytes(64 * WEB_SOCKET_MESSAGE_BYTES_MAX + 1)
    near.end(sent)
    const received: Buffer[] = []
    for await (const chunk of far as AsyncIterable<Buffer>) {
      received.push(chunk)
      // Each chunk is everything that was buffered.
      expect(chunk.byteLength).toBeLessThan(4 * WEB_SOCKET_MESSAGE_BYTES_MAX)
      for (let turn = 0; turn < 10; turn++) await setImmediate()
    }
    expect(Buffer.concat(received).equals(sent)).toBe(true)
    if (!near.closed) await once(near.resume(), 'close')
  })

  it('fails to open if the server refuses, or if it is aborted', async () => {
    const server = createHttpServer((_, response) => response.writeHead(502).end())
    const { port } = await listen(server)
    const dial = async (signal: AbortSignal): Promise<Duplex> =>
      await dialWebSocket(`ws://${HOST}:${port}`, signal)
    await expect(dial(AbortSignal.timeout(60_000))).rejects.toThrow(
      `ws://${HOST}:${port}: Unexpected server response: 502`,
    )
    const ends = new AbortController()
    const dialling = dial(ends.signal)
    const reason = new Error('not wanted')
    ends.abort(reason)
    await expect(dialling).rejects.toBe(reason)
    await expect(dial(ends.signal)).rejects.toBe(reason)
  })
})

describe('the WebSocket port', () => {
  /** Sends an HTTP request, and returns the response. */
  async function ask(port: number, options: RequestOptions): Promise<IncomingMessage> {
    const asked = request({ host: HOST, port, agent: false, ...options })
    asked.end()
    const [response] = (await once(asked, 'response')) as [IncomingMessage]
    response.resume()
    return response
  }

  it('refuses other requests with the appropriate HTTP status', async () => {
    const { acceptor } = await createNet(0, { webSockets })
    const port = acceptor.channels.webSocketPort ?? 0
    const upgrade = { connection: 'upgrade', upgrade: 'websocket', 'sec-websocket-version': '13' }
    const key = { 'sec-websocket-key': Buffer.alloc(16).toString('base64') }
    const cases: readonly [number, RequestOptions][] = [
      [404, { path: '/' }],
      [426, { path: WEB_SOCKET_PATH }],
      [426, { path: WEB_SOCKET_PATH, method: 'POST' }],
      [404, { path: `${WEB_SOCKET_PATH}/more`, headers: { ...upgrade, ...key } }],
      [400, { path: WEB_SOCKET_PATH, headers: upgrade }],
      [400, { path: WEB_SOCKET_PATH, headers: { ...upgrade, ...key, upgrade: 'h2c' } }],
      [431, { path: WEB_SOCKET_PATH, headers: { cookie: 'c'.repeat(9_000) } }],
    ]
    for (const [status, options] of cases) {
      const { statusCode, headers } = await ask(port, options)
      expect(statusCode, JSON.stringify(options)).toBe(status)
      expect(headers.connection).toMatch(/^close/)
    }
  })

  it('closes a connection that sends an oversized message or non-TLS data', async () => {
    const { acceptor } = await createNet(0, { webSockets })
    const codes: number[] = []
    for (const bytes of [WEB_SOCKET_MESSAGE_BYTES_MAX, WEB_SOCKET_MESSAGE_BYTES_MAX + 1]) {
      const address = `ws://${HOST}:${acceptor.channels.webSocketPort}${WEB_SOCKET_PATH}`
      const socket = new WebSocket(address)
      await once(socket, 'open')
      socket.on('error', () => {}) // It does not matter how the socket closes.
      socket.send(Buffer.alloc(bytes))
      codes.push(((await once(socket, 'close')) as [number])[0])
    }
    const [withoutReason, tooBig] = [1006, 1009] // RFC 6455, section 7.4.1
    expect(codes).toEqual([withoutReason, tooBig])
  })

  it('closes a connection that does not authenticate inside the WebSocket', async () => {
    const { acceptor } = await createNet(0, { webSockets })
    const signal = AbortSignal.timeout(60_000)
    const address = `ws://${HOST}:${acceptor.channels.webSocketPort}`
    const outer = await dialWebSocket(address, signal)
    const stranger = createNodeCertificate('stranger')
    const inner = await dialTls({ socket: outer }, stranger, () => {}, signal)
    const closed = [inner, outer].map(async (stream) => {
      stream.on('error', () => {}) // It does not matter how the stream closes.
      await new Promise((resolve) => {
        stream.once('close', resolve)
      })
    })
    inner.resume().write(randomBytes(1_000))
    await Promise.all(closed)
    expect(acceptor.channels.channels).toEqual([])
  })

  it('limits the number and lifetime of unauthenticated connections', async () => {
    const world = await createNet(0, { webSockets })
    const { net, acceptor } = world
    const port = acceptor.channels.webSocketPort ?? 0
    const idle = Array.from({ length: GREETING_MAX }, () => connect({ host: HOST, port }))
    await Promise.all(idle.map(async (socket) => await once(socket, 'connect')))
    await once(connect({ host: HOST, port }).resume(), 'close')
    expect(idle.filter(({ readyState }) => readyState !== 'open')).toEqual([])
    const closed = idle.map(async (socket) => await once(socket.resume(), 'close'))
    net.clock.jump(INIT.connectMs)
    await Promise.all(closed)
    acceptor.hosts = [NOWHERE]
    await lead(acceptor, NOWHERE, 'webSocketPort')
    const { near } = await open(world)
    expect(linksOf(near)).toHaveLength(1)
    // An unauthenticated connection must not delay `stop`.
    await once(connect({ host: HOST, port }), 'connect')
    await acceptor.channels.stop()
  })

  it('is advertised only to peers whose protocol version supports it', async () => {
    const { net, acceptor } = await createNet(0, { webSockets })
    const ask = async (version: object): Promise<object> => {
      const question = encodeRequest({ op: 'where', ...version })
      const answer = await net.wires.transports[0]?.request(acceptor.node, question)
      return decodeAnswer(answer ?? new Uint8Array())
    }
    const { port, webSocketPort } = acceptor.channels
    const before = { hosts: [HOST], port }
    expect(await ask({})).toEqual(before)
    const now = { ...before, webSockets: [`ws://${HOST}:${webSocketPort}`] }
    expect(await ask({ version: 2 })).toEqual(now)
    expect(await ask({ version: 3 })).toEqual({ ...now, probes: true })
    const fourth = { ...now, probes: true, spareHosts: [] }
    expect(await ask({ version: 4 })).toEqual(fourth)
    expect(await ask({ version: 5 })).toEqual({ ...fourth, meetsAt: [] })
  })

  it('can be requested from an older peer without breaking the channel', async () => {
    await using net = new MemberNet([INIT, INIT])
    const [opener, acceptor] = net.members
    const transport = net.wires.transports[1]
    if (!opener || !acceptor || !transport) throw new Error('a member is missing')
    makeOlder(transport)
    await net.start()
    const { near, far } = await open({ opener, acceptor })
    await exchange(near, far)
  })

  it('is refused in an invalid configuration', () => {
    const make = (addresses: string[]) => () =>
      new MemberNet([{ webSockets: { port: 0, addresses } }])
    expect(make(['https://host'])).toThrow(TypeError)
    expect(make(Array.from({ length: 17 }, () => 'wss://host'))).toThrow(RangeError)
  })
})

/** Makes a transport reject requests that have a `version`, as releases before that field did. */
function makeOlder(transport: MessageTransport): void {
  const handle = transport.handle.bind(transport)
  transport.handle = (handler) =>
    handle(async (from, message, options) => {
      if ('version' in decodeRequest(message)) throw new IntroductionError('an unknown key')
      return await handler(from, message, options)
    })
}
