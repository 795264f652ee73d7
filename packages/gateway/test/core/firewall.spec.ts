import { beforeEach, expect, it } from 'vitest'
import { Firewall } from '../../src/core/firewall.ts'
import { type End, ICMP, TCP, UDP } from '../../src/core/packet.ts'
import { Switchboard, SWITCHED_PORT } from '../../src/core/switchboard.ts'
import { arp, OTHER } from '../frames.ts'
import { end, packet, read } from '../packets.ts'

const [local, neighbour] = [end('10.0.0.9', 5_000), end('10.0.0.2', 5_000)]
const guest = (port: number): End => end('10.0.0.1', port)
let firewall: Firewall

const passes = (from: End, to: End, protocol = TCP, flags = 2): boolean =>
  firewall.passes(packet(from, to, { protocol, flags }).frame, () => {})

beforeEach(() => {
  firewall = new Firewall({ guest: '10.0.0.1', gateway: '10.0.0.9' })
})

it.each([
  ['tcp', TCP, UDP],
  ['udp', UDP, TCP],
] as const)('only open ports of %s are reachable', (protocol, own, other) => {
  firewall.open([
    { protocol, port: 1 },
    ...[1, 2].map((port) => ({ protocol, port, isLocal: true })),
  ])
  const reached = (from: End, by: number) => [1, 2, 3].filter((at) => passes(from, guest(at), by))
  expect([reached(neighbour, own), reached(local, own), reached(local, other)]).toEqual([
    [1],
    [1, 2],
    [],
  ])
  expect(passes(local, end('172.17.0.2', 1), own)).toBe(false)
  firewall.open([])
  expect(reached(local, own)).toEqual([])
})

it('replies to guest traffic are allowed only from the host that it contacted', () => {
  firewall.sent(packet(guest(7), neighbour, { protocol: UDP }).frame)
  expect([neighbour, local].map((from) => passes(from, guest(7), UDP))).toEqual([true, false])
  expect([0x12, 2].map((flags) => passes(neighbour, guest(7), TCP, flags))).toEqual([true, false])
})

it.each([
  [{}, TCP, UDP],
  [{ protocol: 'udp' }, UDP, TCP],
] as const)('one socket is admitted until it is closed: %j', (how, own, other) => {
  const close = firewall.admit({ own: local.port, guest: 7, ...how })
  const all = [local, neighbour, { ...local, port: 1 }]
  expect(all.filter((from) => passes(from, guest(7), own))).toEqual([local])
  expect(passes(local, guest(7), other)).toBe(false)
  close()
  expect(passes(local, guest(7), own)).toBe(false)
})

it('ARP passes, IPv6 and VLANs do not', () => {
  const types = [0x0806, 0x86dd, 0x8100]
  expect(types.filter((type) => firewall.passes(arp(OTHER, OTHER.mac, type), () => {}))).toEqual([
    0x0806,
  ])
})

it('a passt connection goes to its registered guest port; a new one does not inherit it', () => {
  const board = new Switchboard('10.0.0.9')
  const leadsTo = (flags: number): number => {
    const { frame } = packet(local, guest(SWITCHED_PORT), { flags })
    board.toGuest(frame)
    return read(frame).to.port
  }
  const close = board.connect({ own: local.port, guest: 7 })
  expect(leadsTo(2)).toBe(7)
  close()
  expect(read(board.fromGuest(packet(guest(7), local).frame)).from.port).toBe(SWITCHED_PORT)
  expect([leadsTo(0x11), leadsTo(2)]).toEqual([7, SWITCHED_PORT])
})

it('a confined guest reaches the Internet and its name server, and only answers the LAN', () => {
  const sends = (to: End, protocol = TCP, flags = 2): boolean =>
    firewall.maySend(packet(guest(2_048), to, { protocol, flags }).frame)
  const internet = end('198.51.100.1', 53)
  const all = [
    internet,
    local,
    neighbour,
    ...['192.168.1.1', '203.0.113.5', '224.0.0.251'].map((address) => end(address, 53)),
  ]
  firewall.confine({ subnets: ['203.0.113.1/24'], nameServer: '10.0.0.9' })
  // In ICMP, the bytes of port 2048 mean an echo request.
  for (const protocol of [TCP, UDP, ICMP])
    expect(all.filter((to) => sends(to, protocol))).toEqual([internet])
  expect([sends({ ...local, port: 53 }, UDP), sends(neighbour, TCP, 0x12)]).toEqual([true, true])
  expect(sends({ ...local, port: 53 }, TCP)).toBe(true)
  firewall.open([{ protocol: 'udp', port: 2_048 }])
  passes(neighbour, guest(2_048), UDP)
  expect(all.filter((to) => sends(to, UDP))).toEqual([internet, neighbour])
  const { frame } = packet(guest(1), internet)
  const [withOptions, tunnelled] = [frame.with(14, 0x46), frame.with(23, 4)]
  expect([withOptions, tunnelled].filter((one) => firewall.maySend(one))).toEqual([])
  firewall.confine({ servers: [{ address: '198.19.0.9', port: 80 }] })
  const servers = [end('198.19.0.9', 80), end('198.19.0.9', 81), end('198.19.0.8', 80)]
  expect(servers.map((to) => sends(to))).toEqual([true, false, false])
  firewall.confine(undefined)
  expect(all.filter((to) => sends(to))).toEqual(all)
})
