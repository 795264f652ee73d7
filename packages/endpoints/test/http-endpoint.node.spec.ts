import { createHash } from 'node:crypto'
import { Agent, type IncomingMessage, type ServerResponse } from 'node:http'
import { buffer, text } from 'node:stream/consumers'
import { JumpingClock } from '@mycelium/rhizomorph/testing'
import { describe, expect, it } from 'vitest'
import { connectTo, HOST, listenHttp, listenTcp, portOf, until, World } from './endpoint-kit.ts'
import { ask, askRaw, listenSilent, named, openHttp } from './http-kit.ts'

describe('requests', () => {
  it('are balanced individually, even on one connection', async () => {
    await using world = new World()
    for (const name of ['one', 'two']) await world.instance(name, await listenHttp(named(name)))
    const endpoint = await openHttp(world)
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    const bodies: string[] = []
    for (let count = 0; count < 4; count++) bodies.push((await ask(endpoint, { agent })).body)
    expect(bodies).toEqual(['one', 'two', 'one', 'two'])
    expect(endpoint.stats().connectionCount).toBe(1)
    agent.destroy()
  })

  it('end without a reset when the instance closes the connection', async () => {
    await using world = new World()
    const ends: string[] = []
    await world.instance(
      'one',
      await listenTcp((socket) => {
        socket.once('error', ({ message }) => ends.push(message))
        socket.once('end', () => ends.push('end'))
        socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok'))
      }),
    )
    const endpoint = await openHttp(world)
    for (let count = 0; count < 5; count++) expect((await ask(endpoint)).body).toBe('ok')
    await until(() => ends.length === 5)
    expect(new Set(ends)).toEqual(new Set(['end']))
  })

  it('release their stream if the instance does not close the connection', async () => {
    const clock = new JumpingClock()
    await using world = new World(clock)
    const service = await listenTcp((socket) => {
      socket.once('data', () => socket.write('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok'))
    })
    const node = await world.instance('one', service)
    const endpoint = await openHttp(world)
    expect((await ask(endpoint)).body).toBe('ok')
    clock.jump(1_000)
    await until(() => endpoint.stats().instances[0]?.activeCount === 0)
    await until(() => world.servers.get(node)?.streamCount === 0)
  })

  it('are forwarded unchanged, except for hop-by-hop headers', async () => {
    await using world = new World()
    const seen: { head: string; headers: IncomingMessage['headers']; body: string }[] = []
    await world.instance(
      'one',
      await listenHttp((incoming, response) => {
        void text(incoming).then((body) => {
          seen.push({ head: `${incoming.method} ${incoming.url}`, headers: incoming.headers, body })
          response.setHeader('Set-Cookie', ['a=1', 'b=2'])
          response.setHeader('Keep-Alive', 'timeout=1')
          response.writeHead(418, 'Short and stout')
          response.end('no coffee')
        })
      }),
    )
    const endpoint = await openHttp(world)
    const answer = await ask(endpoint, {
      method: 'PUT',
      path: '/a%20b?c=d',
      headers: {
        'X-Two': ['1', '2'],
        'X-Private': 'secret',
        Connection: 'keep-alive, X-Private, Content-Length, Host',
        'Content-Length': 4,
        TE: 'trailers',
      },
      body: 'body',
    })
    expect(answer).toMatchObject({ status: 418, body: 'no coffee' })
    expect(answer.headers['set-cookie']).toEqual(['a=1', 'b=2'])
    expect(answer.headers['keep-alive']).not.toBe('timeout=1')
    const [{ head, headers, body } = { head: '', headers: {}, body: '' }] = seen
    expect({ head, body }).toEqual({ head: 'PUT /a%20b?c=d', body: 'body' })
    expect(headers).toMatchObject({
      'x-two': '1, 2',
      'content-length': '4',
      host: `${HOST}:${portOf(endpoint)}`,
      connection: 'close',
    })
    for (const name of ['x-private', 'te']) expect(Object.keys(headers)).not.toContain(name)
  })

  it.each(['GET', 'HEAD', 'OPTIONS', 'DELETE', 'TRACE', 'POST', 'PUT', 'PATCH'])(
    '%s without a body is forwarded without one',
    async (method) => {
      await using world = new World()
      const bodies: string[] = []
      await world.instance(
        'one',
        await listenHttp((incoming, response) => {
          void text(incoming).then((body) => {
            const { 'content-length': length = '0', 'transfer-encoding': encoding } =
              incoming.headers
            bodies.push(`${incoming.method} ${body}${length}${encoding ?? ''}`)
            response.end('x')
          })
        }),
      )
      const { body } = await ask(await openHttp(world), { method })
      expect(bodies).toEqual([`${method} 0`])
      expect(body).toBe(method === 'HEAD' ? '' : 'x')
    },
  )

  it.each(['POST', 'PUT'])(
    '%s with a long body of unknown length arrives intact',
    async (method) => {
      await using world = new World()
      await world.instance(
        'one',
        await listenHttp((incoming, response) => {
          void buffer(incoming).then((body) => {
            response.end(createHash('sha256').update(body).digest('hex'))
          })
        }),
      )
      const body = Buffer.alloc(1_000_000, 'abcdefg')
      const headers = { 'Transfer-Encoding': 'chunked' }
      const answer = await ask(await openHttp(world), { method, body, headers })
      expect(answer.body).toBe(createHash('sha256').update(body).digest('hex'))
    },
  )

  it('Expect: 100-continue is handled by the endpoint', async () => {
    await using world = new World()
    const answering = ({ headers }: IncomingMessage, response: ServerResponse): void => {
      response.end(headers.expect ?? 'done')
    }
    await world.instance('one', await listenHttp(answering))
    const endpoint = await openHttp(world)
    const head = 'POST / HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nConnection: close\r\n'
    expect(await askRaw(endpoint, `${head}Content-Length: 1\r\n\r\nx`)).toMatch(
      /^HTTP\/1\.1 100 Continue\r\n\r\nHTTP\/1\.1 200 OK[^]*done$/,
    )
  })

  it.each([
    [
      'both lengths',
      'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nTransfer-Encoding: chunked',
    ],
    ['two lengths', 'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2'],
    ['a length that is none', 'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: +1'],
    ['a folded header', 'GET / HTTP/1.1\r\nHost: x\r\nX-A: b\r\n c'],
    ['a space before the colon', 'GET / HTTP/1.1\r\nHost: x\r\nX-A : b'],
    ['a bare CR in a header', 'GET / HTTP/1.1\r\nHost: x\r\nX-A: b\rc'],
    ['no host', 'GET / HTTP/1.1'],
    ['chunked, not at last', 'POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked, gzip'],
  ])('%s is refused', async (_, head) => {
    await using world = new World()
    const heads: string[] = []
    await world.instance('one', await listenSilent(heads))
    const got = await askRaw(await openHttp(world), `${head}\r\n\r\n0\r\n\r\n`)
    expect(got).toMatch(/^HTTP\/1\.1 400 /)
    expect(heads).toEqual([])
  })

  it.each(['zz', '-1', '1 ', '0x1', '1;\nx', '11111111111111111'])(
    'a chunk of size %j is refused',
    async (size) => {
      await using world = new World()
      let bodies = 0
      await world.instance(
        'one',
        await listenHttp((incoming, response) => {
          void text(incoming).then(
            () => response.end(String(++bodies)),
            () => {},
          )
        }),
      )
      const head = 'PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n'
      const got = await askRaw(await openHttp(world), `${head}${size}\r\nx\r\n0\r\n\r\n`)
      expect(got).toMatch(/^HTTP\/1\.1 400 /)
      expect(bodies).toBe(0)
    },
  )

  it('an unsupported transfer encoding gets 501', async () => {
    await using world = new World()
    await world.instance('one', await listenHttp(named('one')))
    const head = 'PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: gzip, chunked\r\n\r\n'
    expect(await askRaw(await openHttp(world), `${head}0\r\n\r\n`)).toMatch(/^HTTP\/1\.1 501 /)
  })
})

describe('requests that fail', () => {
  it.each(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE', 'TRACE'])(
    '%s is retried on another instance, with its body',
    async (method) => {
      await using world = new World()
      const heads: string[] = []
      await world.instance('bad', await listenSilent(heads))
      const bodies: string[] = []
      await world.instance(
        'good',
        await listenHttp((incoming, response) => {
          void text(incoming).then((body) => {
            bodies.push(body)
            response.end()
          })
        }),
      )
      const body = method === 'PUT' ? 'the body' : ''
      expect(await ask(await openHttp(world), { method, body })).toMatchObject({ status: 200 })
      expect(heads).toEqual([`${method} / HTTP/1.1`])
      expect(bodies).toEqual([body])
    },
  )

  it.each(['POST', 'PATCH'])('%s is not retried', async (method) => {
    await using world = new World()
    const heads: string[] = []
    for (const name of ['bad', 'worse']) await world.instance(name, await listenSilent(heads))
    const { status, body } = await ask(await openHttp(world), { method, body: 'x' })
    expect(status).toBe(502)
    expect(body).toMatch(/^mycelium endpoint: [^\n]+\n$/)
    expect(heads).toHaveLength(1)
  })

  it('POST is retried on another instance if nothing was sent yet', async () => {
    await using world = new World()
    const dead = await listenHttp(named('dead'))
    await world.instance('dead', dead)
    await dead[Symbol.asyncDispose]()
    await world.instance('good', await listenHttp(named('good')))
    const answer = await ask(await openHttp(world), { method: 'POST', body: 'x' })
    expect(answer).toMatchObject({ status: 200, body: 'good' })
  })

  it('GET is retried elsewhere when its instance has no link for half a second', async () => {
    const clock = new JumpingClock()
    await using world = new World(clock)
    const heads: string[] = []
    await world.instance(
      'one',
      await listenTcp((socket) => {
        socket.once('data', (head: Buffer) => heads.push(head.toString())) // It never responds.
      }),
    )
    await world.instance('two', await listenHttp(named('two')))
    const endpoint = await openHttp(world)
    const asked = ask(endpoint)
    await until(() => heads.length === 1)
    world.network.pairs[0]?.pair.suspend()
    clock.jump(501)
    expect(await asked).toMatchObject({ status: 200, body: 'two' })
  })

  it('GET is retried only once', async () => {
    await using world = new World()
    const heads: string[] = []
    for (const name of ['a', 'b', 'c']) await world.instance(name, await listenSilent(heads))
    expect(await ask(await openHttp(world))).toMatchObject({ status: 502 })
    expect(heads).toHaveLength(2)
  })

  it('GET is tried twice in total, even if the first instance was unreachable', async () => {
    await using world = new World()
    const dead = await listenHttp(named('dead'))
    await world.instance('dead', dead)
    await dead[Symbol.asyncDispose]()
    const heads: string[] = []
    for (const name of ['b', 'c']) await world.instance(name, await listenSilent(heads))
    expect(await ask(await openHttp(world))).toMatchObject({ status: 502 })
    expect(heads).toHaveLength(1)
  })

  it('GET is not retried on the same instance', async () => {
    await using world = new World()
    const heads: string[] = []
    await world.instance('only', await listenSilent(heads))
    expect(await ask(await openHttp(world))).toMatchObject({ status: 502 })
    expect(heads).toHaveLength(1)
  })

  it('GET is not retried once a byte of the response has arrived', async () => {
    await using world = new World()
    const heads: string[] = []
    for (const name of ['a', 'b']) await world.instance(name, await listenSilent(heads, 'H'))
    expect(await ask(await openHttp(world))).toMatchObject({ status: 502 })
    expect(heads).toHaveLength(1)
  })

  it('PUT with a body over the limit is not retried', async () => {
    await using world = new World()
    const heads: string[] = []
    for (const name of ['a', 'b']) await world.instance(name, await listenSilent(heads))
    const endpoint = await world.endpoint({ protocol: 'http', bodyBytesMax: 10 })
    expect(await ask(endpoint, { method: 'PUT', body: '01234567890' })).toMatchObject({
      status: 502,
    })
    expect(heads).toHaveLength(1)
    expect(await ask(endpoint, { method: 'PUT', body: '0123456789' })).toMatchObject({
      status: 502,
    })
    expect(heads).toHaveLength(3)
  })

  it.each([
    ['of a known length', 'HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\npart'],
    ['in chunks', 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\npart\r\n'],
    ['up to the end', 'HTTP/1.1 200 OK\r\n\r\npart'],
  ])('an interrupted response %s is not treated as complete', async (_, answer) => {
    await using world = new World()
    await world.instance('bad', await listenSilent([], answer))
    const endpoint = await openHttp(world)
    await expect(ask(endpoint)).rejects.toThrow()
    // For an HTTP/1.0 client, the end of the connection marks the end of the response.
    const socket = await connectTo(endpoint)
    socket.write('GET / HTTP/1.0\r\nHost: x\r\n\r\n')
    await expect(text(socket)).rejects.toMatchObject({ code: 'ECONNRESET' })
  })

  it.each([
    ['of a known length', 'Content-Length: 100\r\n\r\npart'],
    ['in chunks', 'Transfer-Encoding: chunked\r\n\r\n4\r\npart\r\n'],
  ])('a response %s that ends early is not treated as complete', async (_, rest) => {
    await using world = new World()
    const service = await listenTcp((socket) => {
      socket.once('data', () => socket.end(`HTTP/1.1 200 OK\r\n${rest}`))
    })
    await world.instance('bad', service)
    await expect(ask(await openHttp(world))).rejects.toThrow()
  })

  it('503 if there is no instance, 502 if none is reachable', async () => {
    await using world = new World()
    const endpoint = await openHttp(world)
    expect(await ask(endpoint)).toMatchObject({
      status: 503,
      body: 'mycelium endpoint: no healthy instance of web\n',
    })
    const dead = await listenHttp(named('dead'))
    const node = await world.instance('dead', dead)
    await dead[Symbol.asyncDispose]()
    endpoint.setInstances([{ node }])
    expect(await ask(endpoint)).toMatchObject({
      status: 502,
      body: 'mycelium endpoint: dead refuses a stream: its service accepts no connections\n',
    })
  })

  it('a client that disconnects cancels its request', async () => {
    await using world = new World()
    const service = await listenHttp(() => {})
    await world.instance('slow', service)
    const endpoint = await openHttp(world)
    const socket = await connectTo(endpoint)
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n')
    await until(() => service.sockets.size === 1)
    socket.destroy()
    await until(() => service.sockets.size === 0)
    await until(() => endpoint.stats().instances[0]?.activeCount === 0)
    expect(endpoint.stats().instances[0]?.isHealthy).toBe(true)
  })
})
