import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { expect, it, vi } from 'vitest'
import { takeMessages } from '../../src/host-protocol/short-messages.ts'

it('each connection delivers one message, up to the size limit', async () => {
  const server = createServer()
  const taken: number[] = []
  const sockets = takeMessages(server, ({ length }) => taken.push(length))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  for (const length of [0, 8_193, 8_192, 1]) {
    const socket = connect({ port, host: '127.0.0.1' })
    socket.on('error', () => {}) // The server may close it during the write.
    socket.end(new Uint8Array(length))
    await once(socket.resume(), 'close')
  }
  await vi.waitFor(() => expect(taken).toContain(1))
  expect(taken).toEqual([8_192, 1])
  await vi.waitFor(() => expect(sockets.size).toBe(0))
  server.close()
})
