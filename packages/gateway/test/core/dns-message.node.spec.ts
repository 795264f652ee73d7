import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { expect, it } from 'vitest'
import { failureOf } from '../../src/core/dns-message.ts'

it('a real resolver reads a failure as one, and not as a bad response', async () => {
  await using server = createSocket('udp4').bind(0, '127.0.0.1')
  server.on('message', (query, { port, address }) => server.send(failureOf(query), port, address))
  await once(server, 'listening')
  const resolver = new Resolver({ tries: 1 })
  resolver.setServers([`127.0.0.1:${server.address().port}`])
  await expect(resolver.resolve4('a.test')).rejects.toMatchObject({ code: 'ESERVFAIL' })
})

it.each([
  ['is cut short', [1, 97, 0, 0, 1]],
  ['has a pointer', [0xc0, 12, 0, 1, 0, 1]],
  ['is too long', [...new Uint8Array(256).fill(1), 0, 0, 1, 0, 1]],
])('a failure leaves out a question that %s', (_, question) => {
  const query = Uint8Array.of(7, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...question)
  expect([...failureOf(query)]).toEqual([7, 7, 0x81, 2, 0, 0, 0, 0, 0, 0, 0, 0])
})
