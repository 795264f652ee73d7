import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { takesConnections } from '../../src/component/reach-vm.ts'

async function endpointOf(serve: (socket: Socket) => void): Promise<string> {
  const server = createServer({ allowHalfOpen: true }, serve).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

it('a server answers, with passt before it and without', async () => {
  const endpoint = await endpointOf((socket) => socket.on('end', () => socket.end()).resume())
  expect([await takesConnections(endpoint, false), await takesConnections(endpoint, true)]).toEqual(
    [true, true],
  )
})

it('passt alone is no answer', async () => {
  const refused = await endpointOf((socket) => socket.resetAndDestroy())
  const unanswered = await endpointOf((socket) => onTestFinished(() => void socket.destroy()))
  const tries = [refused, unanswered].map((endpoint) => takesConnections(endpoint, true))
  expect(await Promise.all(tries)).toEqual([false, false])
})

it('nobody there is no answer', async () => {
  expect(await takesConnections('127.0.0.1:1', false)).toBe(false)
})
