/** Tests backpressure in the HTTP endpoint. */
import { createServer, type IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { describe, expect, it } from 'vitest'
import { connectTo, listenHttp, listening, type Service, until, World } from './endpoint-kit.ts'
import { ask, askRaw, openHttp } from './http-kit.ts'

describe('upgrades and tunnels', () => {
  const upgrading = async (): Promise<Service> => {
    const server = createServer()
    const echo = (answer: string) => (_: IncomingMessage, socket: Socket, head: Buffer) => {
      socket.write(`HTTP/1.1 ${answer}\r\n\r\n`)
      socket.write(head)
      socket.pipe(socket)
    }
    server.on('upgrade', echo('101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo'))
    server.on('connect', echo('200 OK'))
    return await listening(server)
  }

  it.each([
    ['GET /x HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: echo', /^HTTP\/1\.1 101 /],
    ['CONNECT there:80 HTTP/1.1\r\nHost: there:80', /^HTTP\/1\.1 200 OK/],
  ])('%j: bytes flow both ways', async (head, first) => {
    await using world = new World()
    await world.instance('one', await upgrading())
    const socket = await connectTo(await openHttp(world))
    socket.write(`${head}\r\n\r\nearly`)
    let got = ''
    socket.setEncoding('latin1').on('data', (chunk: string) => (got += chunk))
    await until(() => got.endsWith('early'))
    expect(got).toMatch(first)
    socket.end('late')
    await until(() => socket.readableEnded)
    expect(got).toMatch(/earlylate$/)
  })

  it('get a 503 with the reason if there is no healthy instance', async () => {
    await using world = new World()
    const endpoint = await openHttp(world)
    const got = await askRaw(endpoint, 'CONNECT there:80 HTTP/1.1\r\nHost: x\r\n\r\n')
    expect(got).toMatch(/^HTTP\/1\.1 503 [^]*no healthy instance of web\n$/)
  })
})

it('an endpoint applies backpressure to a response that its client does not read', async () => {
  await using world = new World()
  let written = 0
  await world.instance(
    'one',
    await listenHttp(({ url }, response) => {
      if (url === '/short') return void response.end('short')
      const chunk = Buffer.alloc(65_536)
      const fill = (): void => {
        response.write(chunk, (error) => {
          if (error) return
          written += chunk.byteLength
          fill()
        })
      }
      fill()
    }),
  )
  const endpoint = await openHttp(world)
  const stopped = await connectTo(endpoint)
  stopped.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n')
  // Other requests are served over the same channel meanwhile. Repeat until writing stalls.
  for (let before = -1; before !== written || written === 0;) {
    before = written
    for (let count = 0; count < 20; count++) {
      expect(await ask(endpoint, { path: '/short' })).toMatchObject({ body: 'short' })
    }
  }
  // The bound covers the buffers of two sockets and the window of one stream.
  expect(written).toBeLessThan(40_000_000)
  stopped.destroy()
})
