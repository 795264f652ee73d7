import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { expect, it } from 'vitest'
import { namesOf, plainAnswerOf, readQuery } from '../../src/core/mdns.ts'

const HEAD = [0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0]

it('derives valid host names from any network name', () => {
  expect(namesOf('a', ' Müller & Co.')).toEqual(['a.muller-co.local', 'a-muller-co.local'])
  expect(namesOf('a', '庭')[0]).toBe('a.mycelium.local')
  expect(namesOf('a', 'n'.repeat(64))[0]).toBe(`a.${'n'.repeat(63)}.local`)
})

it('parses compressed names, and rejects truncated queries and pointer loops', () => {
  const query = Uint8Array.of(...HEAD, 1, 97, 0, 0, 1, 0, 1, 1, 98, 0xc0, 12, 0, 28, 0x80, 1)
  expect(readQuery(query)?.questions).toEqual([
    { name: 'a', type: 1 },
    { name: 'b.a', type: 28 },
  ])
  for (const length of query.keys()) expect(readQuery(query.subarray(0, length))).toBeUndefined()
  expect(readQuery(Uint8Array.of(...HEAD, 0xc0, 12, 0, 1, 0, 1))).toBeUndefined()
})

it('rejects names that are longer than DNS allows', () => {
  const queryOf = (...lengths: number[]): Uint8Array => {
    const name = lengths.flatMap((length) => [length, ...new Uint8Array(length).fill(97)])
    return Uint8Array.of(...HEAD, ...name, 0, 0, 1, 0, 1, 0xc0, 12, 0, 1, 0, 1)
  }
  expect(readQuery(queryOf(63, 63, 63, 62))?.questions).toHaveLength(2)
  expect(readQuery(queryOf(63, 63, 63, 63))).toBeUndefined()
  expect(readQuery(queryOf(64))).toBeUndefined()
})

it("Node's resolver understands the responses", async () => {
  await using server = createSocket('udp4', (message, { port, address }) => {
    const { id = 0, questions = [] } = readQuery(message) ?? {}
    for (const one of questions) server.send(plainAnswerOf(id, one, '192.0.2.9'), port, address)
  })
  await once(server.bind(0, '127.0.0.1'), 'listening')
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${server.address().port}`])
  expect(await resolver.resolve4('a.garden.local')).toEqual(['192.0.2.9'])
  await expect(resolver.resolve6('a.garden.local')).rejects.toMatchObject({ code: 'ENODATA' })
})
