import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { type Duplex, duplexPair } from 'node:stream'
import { text } from 'node:stream/consumers'
import { TLSSocket } from 'node:tls'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { cutOff, joinStreams } from '../src/streams.ts'

describe('a stream joined to a TCP connection', () => {
  let server: Server
  let socket: Socket
  let service: Socket
  let near: Duplex
  let user: Duplex

  beforeEach(async () => {
    // The server reads nothing on its own.
    server = createServer({ allowHalfOpen: true, pauseOnConnect: true }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
    ;[service] = (await once(server, 'connection')) as [Socket]
    ;[near, user] = duplexPair()
    joinStreams(socket, near)
    user.write('question')
    await vi.waitUntil(() => socket.bytesWritten === 8 && socket.writableLength === 0, 30_000)
  })
  afterEach(() => {
    service.destroy()
    server.close()
  })

  it('ends cleanly after a FIN, even if the peer left data unread', async () => {
    socket.pause()
    service.end('answer', () => service.destroy()) // It sends a FIN, then a reset for the request.
    await once(service, 'close')
    socket.resume()
    expect(await text(user)).toBe('answer')
    expect(near.writableEnded).toBe(true)
  })

  it('can be cut off while it shuts down, and below TLS', async () => {
    socket.end()
    cutOff(socket)
    await once(socket, 'close')
    const secure = new TLSSocket(service, { isServer: true })
    cutOff(secure)
    expect(secure.destroyed).toBe(true)
  })

  it('is destroyed when the connection is reset', async () => {
    service.write('part', () => service.resetAndDestroy())
    await once(near, 'close')
    expect(near.writableEnded).toBe(false)
  })
})
