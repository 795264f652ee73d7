import { expect, it } from 'vitest'
import { clientHello } from '@mycelium/test-support/client-hello'
import { tooLong, undelivered } from '../../src/core/icmp.ts'
import type { End } from '../../src/core/packet.ts'
import { HANDSHAKES_MAX, HELLO_MS } from '../../src/core/splice-handshakes.ts'
import { localTest, type SpliceEffect, SpliceRoutes } from '../../src/core/splice-routes.ts'
import {
  CLOSED_MS,
  decodeSplices,
  OPEN_MS,
  SPLICES_MAX,
  SpliceTable,
} from '../../src/core/splice-table.ts'
import { PATIENCE_MS, PROBE_MS, Splicer } from '../../src/core/splice.ts'
import {
  ACK,
  encodeSynOptions,
  FIN,
  PUSH,
  readSegment,
  RESET,
  type SegmentFields,
  segmentFrame,
  SYN,
  synOptionsOf,
} from '../../src/core/tcp-segment.ts'
import { end, read } from '../packets.ts'

const [SHARED, CLIENT] = [end('203.0.113.240', 443), end('192.168.1.9', 40_000)]
const [GUEST, OTHER] = [end('10.77.0.2', 61_443), end('10.77.0.3', 61_443)]
const LINK = { mtu: 1_400, isLocal: localTest('203.0.113.2/24') }
const ROUTES = new SpliceRoutes({
  address: '203.0.113.240',
  guestPorts: { https: 61_443 },
  guests: [2, 3].map((last) => ({
    mac: '02:00:00:00:00:01',
    address: `10.77.0.${last}/24`,
    names: [`${last}.test`],
    isPublic: false,
  })),
})
/** The client begins at 100, the gateways at 500 and the guest at 9,000. */
const FROM_CLIENT = { flags: ACK, sequence: 101, ack: 501 }
const FROM_GUEST = { flags: ACK, sequence: 9_001, ack: 101 }
const SYN_ACK = { flags: SYN | ACK, sequence: 9_000 }
const HELLO = clientHello({ name: '2.test' })
const REFUSAL = [{ type: 'to-client', flags: RESET, sequence: 501 }]

const parsed = (effects: readonly SpliceEffect[] = []) =>
  effects.map(({ type, frame }) => ({ type, ...readSegment(read(frame))! }))

class Holder {
  readonly core = new Splicer(() => 500, ROUTES, 0)
  now = 0

  client(fields: Partial<SegmentFields> = {}, from = CLIENT) {
    const frame = segmentFrame({ from, to: SHARED }, { ...FROM_CLIENT, ...fields })
    return parsed(this.core.fromLan(read(frame), LINK, this.now))
  }

  guest(fields: Partial<SegmentFields> = {}, from = GUEST) {
    const frame = segmentFrame({ from, to: CLIENT }, { ...FROM_GUEST, ...fields })
    return parsed(this.core.fromGuest(read(frame), true, this.now))
  }

  greet(fields: Partial<SegmentFields> = {}, from?: End) {
    this.client({ flags: SYN, sequence: 100 }, from)
    return this.client({ data: HELLO, ...fields }, from)
  }

  open(): this {
    this.greet()
    this.guest(SYN_ACK)
    this.guest()
    return this
  }

  wait(ms: number) {
    return parsed(this.core.tick(true, (this.now += ms)))
  }
}

it('sends a guest one SYN and then the first bytes, as a direct client would', () => {
  const holder = new Holder()
  expect(holder.greet({ flags: ACK | FIN })).toMatchObject([
    { type: 'open', flags: SYN, sequence: 100 },
  ])
  expect(holder.client({ data: HELLO })).toEqual([])
  expect(holder.guest(SYN_ACK)).toMatchObject([
    { type: 'to-guest', flags: ACK | PUSH | FIN, ack: 9_001 },
  ])
  // The answer to a duplicate SYN does not change the offset.
  holder.guest({ ...SYN_ACK, sequence: 70_000 })
  expect(holder.client()).toMatchObject([{ ack: 9_001 }])
})

it('fits the MSS to the link, and refuses a guest that cannot scale its window', () => {
  const holder = new Holder()
  const options = encodeSynOptions({ mss: 8_960, scale: 3, hasSack: true })
  const syns = [
    ...holder.client({ flags: SYN, sequence: 100, options }),
    ...holder.client({ data: HELLO }),
  ]
  expect(syns.map(synOptionsOf)).toEqual(
    [7, 3].map((scale) => ({ mss: 1_360, scale, hasSack: true })),
  )
  expect(holder.guest(SYN_ACK)).toMatchObject(REFUSAL)
})

it.each([
  ['203.0.113.9', 'open'],
  ['203.0.114.9', 'to-client'],
  ['10.77.0.3', 'to-client'],
])('judges the source %s of a private name', (address, type) => {
  expect(new Holder().greet({}, end(address, 1))).toMatchObject([{ type }])
})

it('tells no guest of a client that has not seen the SYN-ACK', () => {
  expect(new Holder().greet({ ack: 502 })).toEqual([])
})

it('resets the client if the guest does not listen, or if the name takes too long', () => {
  const [closed, slow] = [new Holder(), new Holder()]
  closed.greet()
  expect(closed.guest({ flags: RESET | ACK })).toMatchObject(REFUSAL)
  expect(slow.greet({ flags: ACK | PUSH, data: HELLO.subarray(0, 9) })).toMatchObject([
    { ack: 110 },
  ])
  expect(slow.wait(HELLO_MS - 1)).toEqual([])
  expect(slow.wait(1)).toMatchObject(REFUSAL)
})

it('bounds the handshakes, and still serves a new client', () => {
  const holder = new Holder()
  for (let port = 0; port <= HANDSHAKES_MAX; port++)
    holder.greet({ data: HELLO.subarray(0, 9) }, { ...CLIENT, port })
  expect(holder.core.stats.handshakes).toBe(HANDSHAKES_MAX)
  expect(holder.greet()).toMatchObject([{ type: 'open' }])
})

it('lets neither another guest nor a forged SYN disturb a connection', () => {
  const holder = new Holder().open()
  expect([...holder.guest(SYN_ACK, OTHER), ...holder.guest({}, OTHER)]).toEqual([])
  holder.client({ flags: SYN, sequence: 7 })
  expect(holder.client()).toMatchObject([{ packet: { to: GUEST } }])
})

it('keeps an idle connection as long as its guest answers probes', () => {
  const holder = new Holder().open()
  while (holder.now < 2 * OPEN_MS) {
    expect(holder.wait(PROBE_MS)).toMatchObject([{ type: 'to-guest', sequence: 100 }])
    expect(holder.guest()).toMatchObject([{ type: 'to-client', sequence: 501 }])
  }
  holder.wait(OPEN_MS)
  expect(holder.client()).toMatchObject(REFUSAL)
})

it("makes the guest confirm a client's reset, and then forgets the connection", () => {
  const holder = new Holder().open()
  expect(holder.client({ flags: RESET })).toMatchObject([
    { flags: RESET },
    { flags: ACK, sequence: 100 },
  ])
  holder.wait(CLOSED_MS)
  expect(holder.core.stats.connections).toBe(1)
  holder.guest({ flags: RESET })
  holder.wait(CLOSED_MS)
  expect(holder.core.stats.connections).toBe(0)
})

it('resets an unknown connection only after the tables have had time to arrive', () => {
  const late = new Holder()
  expect([...late.client(), ...late.guest()]).toEqual([])
  expect(late.core.stats.missed).toBe(1)
  late.wait(PATIENCE_MS)
  expect([...late.client(), ...late.guest()]).toMatchObject([
    ...REFUSAL,
    { type: 'to-guest', flags: RESET },
  ])
  late.core.importTable(new Holder().open().core.exportTable(0), late.now)
  expect(late.client()).toMatchObject([{ type: 'to-guest', ack: 9_001 }])
  expect(() => late.core.importTable(new Uint8Array(41), 0)).toThrow('41 bytes')
})

it('translates a repeated segment, and the ICMP error that quotes it', () => {
  const { core } = new Holder().open()
  const sent = read(core.translate(read(segmentFrame({ from: GUEST, to: CLIENT }, FROM_GUEST))))
  const [effect] = core.fromLan(read(tooLong(sent, 1_200)), LINK, 0) ?? []
  expect(undelivered(read(effect?.frame))).toMatchObject({ from: GUEST, sequence: 9_001 })
})

it('evicts from the guest that has filled the table, and its open connections last', () => {
  const idle = decodeSplices(new Holder().open().core.exportTable(0), 0)[0]!
  const kept = [idle, { ...idle, guest: OTHER.address, state: 'opening' } as const]
  const table = new SpliceTable()
  const add = (address: number): void =>
    table.add({ ...idle, client: { ...idle.client, address }, state: 'finished', seenAt: 1 }, 1)
  for (const one of kept) table.add(one, 0)
  for (let count = kept.length; count < SPLICES_MAX; count++) add(count)
  expect(table.size).toBe(SPLICES_MAX)
  add(0)
  expect(table.size).toBeLessThan(SPLICES_MAX)
  expect(table.of(idle.client)).toEqual(kept)
})
