import { expect, it } from 'vitest'
import { parseMac } from '../src/core/ethernet.ts'
import { fragmentsOf } from '../src/core/fragments.ts'
import { framesIn } from '../src/core/frame-batch.ts'
import { type End, ICMP, type Packet, TCP, UDP } from '../src/core/packet.ts'
import { batchOf, withHairpin } from '../src/index.ts'
import { MemorySegment } from './gateway-kit.ts'
import { end, packet, read } from './packets.ts'

const [ROUTER, OTHER_ROUTER, GUEST] = [
  '02:00:00:00:00:01',
  '02:00:00:00:00:02',
  '52:54:00:00:00:02',
]
const guest = (port: number): End => end('10.77.0.2', port)
const lan = (port: number): End => end('192.0.2.9', port)

/** Returns a gateway's `send`. Ports 80 and 81 lead to the guest, and 90 to its neighbour. */
function gateway(): (sent: Packet, router?: string) => Packet[] | 'leaves' {
  const outside = new MemorySegment()
  const segment = withHairpin(outside, ROUTER)
  const returned: Packet[] = []
  segment.receive(
    (frames) => returned.push(...[...framesIn(frames)].map(read)),
    () => {},
  )
  const to = { mac: GUEST, address: '10.77.0.2/24', port: 7 }
  const port = { protocol: 'tcp', address: '192.0.2.9', guest: to } as const
  segment.publish([
    { ...port, port: 80 },
    { ...port, port: 81 },
    { ...port, port: 53, protocol: 'udp' },
    { ...port, port: 90, guest: { ...to, address: '10.77.0.3/24' } },
  ])
  return ({ frame }, router = ROUTER) => {
    frame.set([...parseMac(router), ...parseMac(GUEST)])
    segment.send(batchOf([frame]))
    return outside.batches.splice(0).length > 0 ? 'leaves' : returned.splice(0)
  }
}

function toGuest(from: End, to: End, protocol = TCP): Packet[] {
  const expected = packet(from, to, { protocol })
  expected.frame.set([...parseMac(GUEST), ...parseMac(ROUTER)])
  return [expected]
}

it.each([80, 81])('a guest talks to its own port %i through the LAN address', (port) => {
  const send = gateway()
  expect(send(packet(guest(5_000), lan(port)))).toEqual(toGuest(lan(5_000), guest(7)))
  expect(send(packet(guest(7), lan(5_000)))).toEqual(toGuest(lan(port), guest(5_000)))
})

it('a gateway continues a flow that it has never seen', () => {
  const reply = packet(guest(7), lan(5_000), { protocol: UDP })
  expect(gateway()(reply)).toEqual(toGuest(lan(53), guest(5_000), UDP))
})

it("only the guest's router returns a packet, and no gateway lets it leave", () => {
  expect(gateway()(packet(guest(5_000), lan(80)), OTHER_ROUTER)).toEqual([])
})

it.each([
  ["another guest's port", packet(guest(5_000), lan(90))],
  ['a closed port', packet(guest(5_000), lan(7))],
  ['another protocol', packet(guest(5_000), lan(80), { protocol: UDP })],
  ['a client on the LAN', packet(guest(7), end('192.0.2.2', 5_000))],
])('a packet for %s takes the usual way', (_, sent) => {
  expect(gateway()(sent)).toBe('leaves')
})

it('later fragments follow the first', () => {
  const send = gateway()
  const split = (one: Packet): Packet[] => fragmentsOf(one, 44)!.map(read)
  const own = split(packet(guest(5_000), lan(53), { protocol: UDP }))
  expect(own.map((one) => send(one)).flat()).toEqual(split(toGuest(lan(5_000), guest(7), UDP)[0]!))
  const foreign = split(packet(guest(5_000), lan(54), { protocol: UDP }))
  expect(foreign.map((one) => send(one))).toEqual(['leaves', 'leaves'])
})

it('answers a ping', () => {
  const ping = packet(guest(8 << 8), lan(0), { protocol: ICMP })
  expect(gateway()(ping)).toMatchObject([{ from: lan(0), to: { address: guest(0).address } }])
})
