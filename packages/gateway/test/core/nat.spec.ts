import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { answerTo, undelivered } from '../../src/core/icmp.ts'
import { finishedFrames } from '../../src/core/offload.ts'
import { type End, ICMP, readPacket, TCP, UDP, withEnd } from '../../src/core/packet.ts'
import { Recent } from '../../src/core/recent.ts'
import { Nat } from '../../src/core/nat.ts'
import { end, packet, read } from '../packets.ts'

const [client, guest] = [end('192.0.2.2', 5_000), end('10.77.0.2', 7)]
const lan = (port: number): End => end('192.0.2.9', port)
const RESET = { flags: 4 }

/** Returns a NAT in which ports 80 and 81 both lead to the guest. */
function published(): Nat {
  const nat = new Nat()
  const to = { mac: '52:54:00:00:00:02', address: '10.77.0.2/24', port: 7 }
  nat.publish([80, 81].map((port) => ({ protocol: 'tcp', address: '192.0.2.9', port, guest: to })))
  return nat
}

/** Returns the LAN ports from which the guest's response is sent. */
function waysOf(nat: Nat, to = client, isHeld = true): number[] | undefined {
  return nat.fromGuest(packet(guest, to), () => isHeld)?.map(({ frame }) => read(frame).from.port)
}

it('replies return only by the route that the client used', () => {
  const nat = published()
  nat.fromLan(packet(client, lan(81)))
  expect(waysOf(nat)).toEqual([81])
  expect(waysOf(nat, client, false)).toEqual([])
  nat.fromSegment(packet(client, guest))
  expect(waysOf(nat)).toBeUndefined()
  expect(waysOf(nat, end('10.77.0.1', 1))).toBeUndefined()
})

it('a new holder tries every route, and a reset from a wrong one does not reach the guest', () => {
  const nat = published()
  expect(waysOf(nat)).toEqual([80, 81])
  expect(nat.fromLan(packet(client, lan(80), RESET))).toEqual({})
  expect(waysOf(nat)).toEqual([81])
  nat.fromLan(packet(client, lan(81)))
  expect(nat.fromLan(packet(client, lan(81), RESET))).toHaveProperty('toGuest')
})

it.each([
  ['another port', packet(client, lan(7))],
  ['another protocol', packet(client, lan(80), { protocol: UDP })],
  ['a sender in the network of guests', packet(end('10.77.0.1', 1), lan(80))],
])('%s does not reach the guest', (_, sent) => {
  expect(published().fromLan(sent)).not.toHaveProperty('toGuest')
})

it('answers a ping, and tells the guest about its undeliverable packets', () => {
  const ping = packet({ ...client, port: 8 << 8 }, lan(0), { protocol: ICMP })
  const echo = read(published().fromLan(ping).answer)
  expect([echo.to.address, echo.frame[echo.bodyAt]]).toEqual([client.address, 0])
  const { toGuest } = published().fromLan(read(answerTo(packet(lan(80), client))))
  expect(undelivered(read(toGuest))).toMatchObject({ protocol: TCP, from: guest })
})

it('incrementally updated checksums match recomputed ones', async () => {
  const ends = fc.record({ address: fc.nat(2 ** 32 - 1), port: fc.nat(65_535) })
  await fc.assert(
    fc.property(ends, ends, fc.constantFrom(TCP, UDP), (before, after, protocol) => {
      const changed = withEnd(packet(client, before, { protocol }), 'to', after)
      expect(changed).toEqual(packet(client, after, { protocol }).frame)
    }),
  )
})

it('corrupt frames never throw', async () => {
  const nat = published()
  const whole = fc.constantFrom(
    packet(client, lan(80)),
    packet(guest, client),
    read(answerTo(packet(lan(80), client))),
  )
  const damage = fc.array(fc.tuple(fc.nat(60), fc.nat(255)))
  const length = fc.option(fc.nat(85), { freq: 2, nil: undefined })
  await fc.assert(
    fc.property(whole, damage, length, ({ frame }, changes, cut) => {
      const bytes = Uint8Array.of(...new Uint8Array(10), ...frame)
      for (const [at, value] of changes) bytes[at] = value
      for (const one of finishedFrames(bytes.subarray(0, cut)).flatMap(
        (each) => readPacket(each) ?? [],
      )) {
        nat.fromLan(one)
        nat.fromGuest(one, () => true)
      }
    }),
    { numRuns: 5_000 },
  )
})

it('the connection table is bounded', () => {
  const recent = new Recent<number, number>(2)
  for (const key of [1, 2, 3, 4]) recent.set(key, key)
  expect([2, 3, 4].map((key) => recent.get(key))).toEqual([undefined, 3, 4])
})
