import { expect, it } from 'vitest'
import { decodeOffer, encodeOffer } from '../../src/host-process/offered-ports.ts'

const WILDCARDS = [
  { address: '0.0.0.0', port: 4004 },
  { address: '::', port: 6006 },
]
const CARDS = [1, 2, 3, 4, 5].map((last) => `198.51.100.${last}`)

it('offers every network card with the port of its family, and leaves out loopback', () => {
  const offer = encodeOffer(['127.0.0.1', ...CARDS, 'host.example', '2001:db8::1'], WILDCARDS)
  expect(decodeOffer(offer)).toEqual([
    ...CARDS.map((host) => ({ host, port: 4004 })),
    { host: '2001:db8::1', port: 6006 },
  ])
})

it('lists the four addresses that a released host accepts, with loopback last', () => {
  const offer = encodeOffer(['127.0.0.1', '::1', ...CARDS], WILDCARDS)
  const listed = JSON.parse(Buffer.from(offer).toString()) as { host: string }[]
  expect(listed.map(({ host }) => host)).toEqual(CARDS.slice(0, 4))
})

it('offers loopback between hosts on one machine', () => {
  const offer = encodeOffer(['127.0.0.1'], [{ address: '127.0.0.1', port: 1001 }])
  expect(decodeOffer(offer)).toEqual([{ host: '127.0.0.1', port: 1001 }])
})
