import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { takesConnections } from '../../../src/component/handlers/reach-vm.ts'

async function endpointOf(serve: (socket: Socket) => void): Promise<string> {
  const server = createServer({ allowHalfOpen: true }, serve).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

it('a listening server is reachable, with or without passt in front', async () => {
  const endpoint = await endpointOf((socket) => socket.on('end', () => socket.end()).resume())
  expect([await takesConnections(endpoint, false), await takesConnections(endpoint, true)]).toEqual(
    [true, true],
  )
})

it('passt without a server behind it counts as unreachable', async () => {
  const refused = await endpointOf((socket) => socket.resetAndDestroy())
  const unanswered = await endpointOf((socket) => onTestFinished(() => void socket.destroy()))
  const tries = [refused, unanswered].map((endpoint) => takesConnections(endpoint, true))
  expect(await Promise.all(tries)).toEqual([false, false])
})

it('a closed port counts as unreachable', async () => {
  expect(await takesConnections('127.0.0.1:1', false)).toBe(false)
})
