import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { groupQueries } from '../../src/core/group-queries.ts'
import {
  judgeSent,
  mayEnter,
  mayReachMachine,
  ReservedAddresses,
} from '../../src/core/lan-filter.ts'

type Bytes = readonly number[]

const zeroes = (count: number): number[] => Array.from({ length: count }, () => 0)
const word = (value: number): number[] => [value >> 8, value & 0xff]
const [MAC, OTHER_MAC, EVERYONE] = [
  [2, 0, 0, 0, 0, 1],
  [2, 0, 0, 0, 0, 2],
  [255, 255, 255, 255, 255, 255],
] as const
const v4 = (host: number): Bytes => [192, 168, 1, host]
const v6 = (host: number): Bytes => [0xfd, ...zeroes(14), host]
const RESERVED = new ReservedAddresses(['192.168.1.9', '10.77.0.1/24', 'FD00::09'])
const TAKEN_V4 = [v4(9), [10, 77, 0, 5], [127, 0, 0, 1]]
const [TCP, UDP, ICMPV6, FRAGMENT] = [6, 17, 58, 44]
const ENGINE = 2_376

test('tells the addresses of its subnets from the others', () => {
  const addresses = ['10.77.0.5', '192.168.1.9', 'fd00:0:0:0:0:0:0:9']
  expect(addresses.map((one) => RESERVED.isInSubnet(one))).toEqual([true, false, false])
})

const frameOf = (type: number, body: Bytes, from: Bytes = MAC, to: Bytes = EVERYONE): Uint8Array =>
  Uint8Array.from([...to, ...from, ...word(type), ...body])
const judge = (frame: Uint8Array) => judgeSent(frame, Uint8Array.from(MAC), RESERVED)
const enters = (type: number, body: Bytes): boolean =>
  mayEnter(frameOf(type, body, OTHER_MAC, MAC), Uint8Array.from(MAC), [ENGINE])

const arp = (operation: number, mac: Bytes, from: Bytes, to: Bytes): Bytes => [
  ...[0, 1, 8, 0, 6, 4, 0, operation],
  ...[...mac, ...from, ...zeroes(6), ...to],
]

function ipv4(protocol: number, from: Bytes, body: Bytes, { words = 5, to = v4(2) } = {}): Bytes {
  const head = [0x40 + words, 0, ...word(4 * words + body.length), ...zeroes(4), 64, protocol, 0, 0]
  return [...head, ...from, ...to, ...zeroes(4 * words - 20), ...body]
}

/** An extension header. A fragment header is that of a first fragment. */
const extension = fc.record({ type: fc.constantFrom(0, 43, FRAGMENT, 51, 60), units: fc.nat(3) })
type Chain = readonly { readonly type: number; readonly units: number }[]
const chains = fc.array(extension, { maxLength: 4 })
const isFragmented = (chain: Chain): boolean => chain.some(({ type }) => type === FRAGMENT)

function ipv6(protocol: number, from: Bytes, body: Bytes, chain: Chain = []): Bytes {
  const headers = chain.flatMap(({ type, units }, at) => {
    const more = type === FRAGMENT ? 0 : units * (type === 51 ? 4 : 8)
    return [chain[at + 1]?.type ?? protocol, units, ...zeroes(6 + more)]
  })
  const head = [0x60, 0, 0, 0, ...word(headers.length + body.length), chain[0]?.type ?? protocol]
  return [...head, 255, ...from, ...v6(2), ...headers, ...body]
}

const ndp = (type: number, ...named: Bytes[]): Bytes => [type, ...zeroes(7), ...named.flat()]
const segment = (port: number): Bytes => [...word(40_000), ...word(port), ...zeroes(16)]

/** Each way to claim an address, for an address of each family. */
const claims = fc
  .record({ chain: chains, operation: fc.constantFrom(1, 2), protocol: fc.constantFrom(TCP, UDP) })
  .chain(({ chain, operation, protocol }) =>
    fc.constantFrom<(four: Bytes, six: Bytes) => { frame: Uint8Array; isHidden?: boolean }>(
      (four) => ({ frame: frameOf(0x806, arp(operation, MAC, four, v4(2))) }),
      (four) => ({ frame: frameOf(0x806, arp(1, MAC, zeroes(4), four)) }),
      (four) => ({ frame: frameOf(0x800, ipv4(protocol, four, segment(80))) }),
      (_, six) => ({ frame: frameOf(0x86dd, ipv6(protocol, six, segment(80), chain)) }),
      ...[
        (six: Bytes) => ipv6(ICMPV6, v6(50), ndp(136, six), chain),
        (six: Bytes) => ipv6(ICMPV6, zeroes(16), ndp(135, six), chain),
        (six: Bytes) => ipv6(ICMPV6, six, ndp(135, v6(2)), chain),
        (six: Bytes) => ipv6(ICMPV6, v6(50), ndp(137, six, v6(3)), chain),
        (six: Bytes) => ipv6(ICMPV6, v6(50), ndp(137, v6(50), six), chain),
      ].map((packet) => (_: Bytes, six: Bytes) => ({
        frame: frameOf(0x86dd, packet(six)),
        isHidden: isFragmented(chain),
      })),
    ),
  )

test('a guest can claim a free address in every way, and a reserved one in none', async () => {
  const free = fc.integer({ min: 10, max: 254 })
  await fc.assert(
    fc.property(claims, free, fc.constantFrom(...TAKEN_V4), (claim, host, taken) => {
      const { frame, isHidden } = claim(v4(host), v6(host))
      expect(judge(frame)).toBe(isHidden ? 'drop' : 'pass')
      const verdict = judge(claim(taken, v6(9)).frame)
      if (isHidden) return void expect(verdict).not.toBe('pass')
      expect([{ claims: taken.join('.') }, { claims: 'fd00:0:0:0:0:0:0:9' }]).toContainEqual(
        verdict,
      )
    }),
    { numRuns: 1_000 },
  )
})

test('a guest may ask for a reserved address, but not as the holder of its card', () => {
  expect(judge(frameOf(0x806, arp(1, MAC, v4(50), v4(9))))).toBe('pass')
  expect(judge(frameOf(0x86dd, ipv6(ICMPV6, v6(50), ndp(135, v6(9)))))).toBe('pass')
  expect(judge(frameOf(0x806, arp(1, MAC, zeroes(4), zeroes(4))))).toBe('drop')
})

test('a damaged frame that passes has the own MAC address and no reserved source', async () => {
  const damage = fc.array(fc.tuple(fc.nat(63), fc.constantFrom(0, 1, 2, 6, 8, 9, 0x81, 0xff)))
  await fc.assert(
    fc.property(claims, damage, fc.nat(150), (claim, changes, length) => {
      const frame = claim(v4(9), v6(9)).frame.slice(0, 14 + length)
      for (const [at, value] of changes) frame[at] = value
      if (judge(frame) !== 'pass') return
      const part = (at: number, bytes: number): Bytes => [...frame.subarray(at, at + bytes)]
      const sources: Record<string, Bytes> = {
        '8,6': part(28, 4),
        '8,0': part(26, 4),
        '134,221': part(22, 16),
      }
      const type = part(12, 2).join()
      expect(part(6, 6)).toEqual(MAC)
      expect(sources[type]).toBeDefined()
      expect([v4(9), v6(9)]).not.toContainEqual(sources[type])
      if (type === '8,6') expect(part(18, 2).concat(part(22, 6))).toEqual([6, 4, ...MAC])
    }),
    { numRuns: 2_000 },
  )
})

test('a closed port stays closed behind any headers, and in a truncated packet', async () => {
  const words = fc.integer({ min: 5, max: 15 })
  await fc.assert(
    fc.property(chains, words, fc.nat(19), (chain, words, bytes) => {
      for (const port of [80, ENGINE]) {
        for (const body of [segment(port), segment(port).slice(0, bytes)]) {
          const isOpen = port === 80 && body.length === 20
          expect(enters(0x800, ipv4(TCP, v4(2), body, { words }))).toBe(isOpen)
          expect(enters(0x86dd, ipv6(TCP, v6(2), body, chain))).toBe(isOpen)
        }
      }
      expect(enters(0x86dd, ipv6(UDP, v6(2), segment(ENGINE), chain))).toBe(true)
      expect(enters(0x8100, [0, 0, 8, 0, ...ipv4(TCP, v4(2), segment(ENGINE))])).toBe(false)
    }),
  )
})

test('a card gets its own frames and those of groups, but no echo', () => {
  const body = ipv4(UDP, v4(2), segment(80))
  const mac = Uint8Array.from(MAC)
  expect(mayEnter(frameOf(0x800, body, OTHER_MAC), mac, [])).toBe(true)
  expect(mayEnter(frameOf(0x800, body, OTHER_MAC, [2, 1, 0, 0, 0, 1]), mac, [])).toBe(false)
  expect(mayEnter(frameOf(0x800, body, MAC), mac, [])).toBe(false)
  expect(groupQueries().map((query) => mayEnter(query, mac, []))).toEqual([true, true])
})

test("the holder's machine gets only plain packets from its subnet to its own address", () => {
  const reaches = (type: number, body: Bytes): boolean =>
    mayReachMachine(frameOf(type, body), '192.168.1.2/24')
  expect(reaches(0x800, ipv4(TCP, v4(50), segment(22)))).toBe(true)
  expect(reaches(0x806, arp(2, MAC, v4(50), v4(2)))).toBe(true)
  expect([
    reaches(0x800, ipv4(TCP, v4(50), segment(22), { to: [127, 0, 0, 1] })),
    reaches(0x800, ipv4(TCP, v4(50), segment(22), { words: 7 })),
    reaches(0x800, ipv4(TCP, [10, 42, 0, 2], segment(22))),
    reaches(0x86dd, ipv6(TCP, v6(50), segment(22))),
  ]).not.toContain(true)
})
