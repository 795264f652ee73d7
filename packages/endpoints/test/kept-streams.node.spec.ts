/** Tests how an HTTP endpoint reuses streams for later requests. */
import { Agent } from 'node:http'
import type { Socket } from 'node:net'
import { JumpingClock } from '@mycelium/rhizomorph/testing'
import { expect, it } from 'vitest'
import { STREAMS_MAX } from '../src/constants.ts'
import type { Endpoint } from '../src/index.ts'
import { KEPT_MS } from '../src/kept-streams.ts'
import { connectTo, listenHttp, listenTcp, type Service, until, World } from './endpoint-kit.ts'
import { type Ask, ask, askRaw, openHttp } from './http-kit.ts'

/** A clock that advances only by jumps, so that idle streams do not expire on a slow machine. */
class StandingClock extends JumpingClock {
  #nowMs = 0
  override now(): number {
    return this.#nowMs
  }
  override jump(ms: number): void {
    this.#nowMs += ms
    super.jump(ms)
  }
}

const answerOf = (body: string): string =>
  `HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`
const getOf = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: x\r\n`

/**
 * Starts a service that responds with its name and the connection's number. If `onLater` is given,
 * it handles every request after the first on a connection.
 */
async function listenCounting(name: string, onLater?: (socket: Socket) => void): Promise<Service> {
  let count = 0
  return await listenTcp((socket) => {
    const answer = answerOf(`${name}${++count}`)
    socket.on('end', () => socket.end())
    socket.on('data', () => {
      if (onLater !== undefined && socket.bytesWritten > 0) onLater(socket)
      else socket.write(answer)
    })
  })
}

/** Returns a client with one connection. It resolves to the body, or to the status of a failure. */
function clientOf(endpoint: Endpoint): (init?: Ask) => Promise<unknown> {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  return async (init) => {
    const { status, body } = await ask(endpoint, { agent, ...init })
    return status === 200 ? body : status
  }
}

it('a keep-alive stream serves one client, expires, and is not active while idle', async () => {
  const clock = new StandingClock()
  await using world = new World(clock)
  const service = await listenCounting('a')
  await world.instance('a', service)
  const endpoint = await openHttp(world)
  const [ann, bob] = [clientOf(endpoint), clientOf(endpoint)]
  expect([await ann(), await bob(), await bob(), await ann()]).toEqual(['a1', 'a2', 'a2', 'a1'])
  expect(endpoint.stats().instances[0]?.activeCount).toBe(0)
  clock.jump(KEPT_MS)
  await until(() => service.sockets.size === 0)
  expect(await ann()).toBe('a3')
})

it.each(['POST', 'PUT', 'DELETE'])('%s neither reuses nor keeps a stream', async (method) => {
  await using world = new World(new StandingClock())
  await world.instance('a', await listenCounting('a'))
  const get = clientOf(await openHttp(world))
  expect([await get(), await get({ method }), await get()]).toEqual(['a1', 'a2', 'a3'])
})

it('unsolicited data from a service is never used as a response', async () => {
  await using world = new World(new StandingClock())
  const service = await listenCounting('a')
  await world.instance('a', service)
  const get = clientOf(await openHttp(world))
  await get()
  for (const socket of service.sockets) socket.write(answerOf('unasked'))
  await until(() => service.sockets.size === 0)
  expect(await get()).toBe('a2')
})

it.each([
  ['an end', (socket: Socket) => socket.end(), 'a2'],
  ['a reset', (socket: Socket) => socket.resetAndDestroy(), 'a2'],
  ['a byte and an end', (socket: Socket) => socket.end('H'), 502],
])('a request gets %s on the keep-alive stream of the only instance', async (_, close, second) => {
  await using world = new World(new StandingClock())
  await world.instance('a', await listenCounting('a', close))
  const get = clientOf(await openHttp(world))
  expect([await get(), await get()]).toEqual(['a1', second])
})

it('a request that fails on a keep-alive stream is retried once, on another instance', async () => {
  await using world = new World(new StandingClock())
  const seen: string[] = []
  for (const name of ['a', 'b']) {
    const service = await listenHttp(({ url, socket }, response) => {
      if (url === '/') return void response.end()
      seen.push(name)
      socket.destroy()
    })
    await world.instance(name, service)
  }
  const endpoint = await openHttp(world)
  const get = clientOf(endpoint)
  expect([await get(), await get(), await get({ path: '/bad' })]).toEqual(['', '', 502])
  expect(seen).toEqual(['a', 'b'])
  expect(endpoint.stats().instances[0]?.failure).toBeUndefined()
})

it('a request on a keep-alive stream does not wait for a channel that loses its link', async () => {
  await using world = new World(new StandingClock())
  await world.instance('a', await listenCounting('a', () => world.network.pairs[0]?.pair.suspend()))
  await world.instance('b', await listenCounting('b'))
  const get = clientOf(await openHttp(world))
  expect([await get(), await get(), await get()]).toEqual(['a1', 'b1', 'b2'])
})

it("idle streams do not block new clients at the channel's stream limit", async () => {
  await using world = new World(new StandingClock())
  await world.instance('a', await listenCounting('a'))
  const endpoint = await openHttp(world)
  for (let count = 0; count <= STREAMS_MAX; count += 32) {
    const answers = await Promise.all(Array.from({ length: 32 }, () => clientOf(endpoint)()))
    for (const answer of answers) expect(answer).toMatch(/^a\d+$/)
  }
})

it('pipelined requests get their own responses, and end when the client disconnects', async () => {
  await using world = new World(new StandingClock())
  const service = await listenHttp(({ url }, response) => {
    if (url !== '/never') response.end(`<${url}>`)
  })
  await world.instance('a', service)
  const endpoint = await openHttp(world)
  const three = `${['/1', '/2', '/3'].map(getOf).join('\r\n')}Connection: close\r\n\r\n`
  expect((await askRaw(endpoint, three)).match(/<.*?>/g)).toEqual(['</1>', '</2>', '</3>'])
  await until(() => service.sockets.size === 0)
  const socket = await connectTo(endpoint)
  socket.write(`${getOf('/never')}\r\n`.repeat(3))
  await until(() => [...service.sockets].filter(({ bytesRead }) => bytesRead > 0).length === 3)
  socket.destroy()
  await until(() => service.sockets.size === 0)
})

it('a connection stays usable after an early response to an upload', async () => {
  await using world = new World(new StandingClock())
  await world.instance('a', await listenCounting('a', (socket) => socket.pause()))
  const upload = `POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 9000000\r\n\r\n${'x'.repeat(9e6)}`
  const got = await askRaw(await openHttp(world), `${upload}${getOf('/')}Connection: close\r\n\r\n`)
  expect(got).toMatch(/a1HTTP[^]*a2$/)
})
