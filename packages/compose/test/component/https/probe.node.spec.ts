import { once } from 'node:events'
import { createServer } from 'node:https'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { createSecureContext } from 'node:tls'
import { PROBE_PROTOCOL } from '@mycelium/vms'
import { expect, it, onTestFinished } from 'vitest'
import { answersAt, shakesHandsAt } from '../../../src/component/https/probe.ts'
import { makeEngineIdentity } from '../fake-engine.ts'

it('a name answers if its handshake succeeds, and its proxy reaches the service', async () => {
  const known = createSecureContext(makeEngineIdentity())
  const requests: string[] = []
  const server = createServer(
    { SNICallback: (name, done) => done(name === 'shop.local' ? null : new Error(name), known) },
    ({ method, url = '' }, response) => {
      requests.push(`${method} ${url}`)
      response.writeHead(Number(url.slice(1))).end()
    },
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  expect(await shakesHandsAt('127.0.0.1', `https://shop.local:${port}`)).toBe(true)
  expect(await shakesHandsAt('127.0.0.1', `https://other.local:${port}`)).toBe(false)
  expect(await answersAt('127.0.0.1', `https://shop.local:${port}/404`)).toBe(true)
  expect(await answersAt('127.0.0.1', `https://shop.local:${port}/503`)).toBe(false)
  expect(requests).toEqual(['HEAD /404', 'HEAD /503'])
})

it.each([answersAt, shakesHandsAt])('%o is marked in the smallest first segment', async (probe) => {
  const first = Promise.withResolvers<Buffer>()
  const server = createTcpServer((socket) => {
    socket.once('data', (bytes: Buffer) => (first.resolve(bytes), socket.destroy()))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  await probe('127.0.0.1', `https://shop.local:${(server.address() as AddressInfo).port}`)
  expect((await first.promise).toString('latin1', 0, 536)).toContain(PROBE_PROTOCOL)
})
