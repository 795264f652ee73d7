import type { Clock } from '@mycelium/interface'
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { describe, expect, it } from 'vitest'
import { FORWARDED_IDLE_MS } from '../src/core/client-paths.ts'
import { ConnectionLimit, EDGE_CONNECTIONS_PER_SECOND } from '../src/core/edge-filter.ts'
import { fragmentsOf } from '../src/core/fragments.ts'
import { hostUnreachable, tooLong, undelivered } from '../src/core/icmp.ts'
import { addressOf, type End, type Packet, readPacket } from '../src/core/packet.ts'
import { localTest } from '../src/core/splice-routes.ts'
import { ACK, isIntact, readSegment, segmentFrame, SYN } from '../src/core/tcp-segment.ts'
import { datagramFrame } from '../src/core/udp-frame.ts'
import { type EdgeClaim, EdgePath } from '../src/edge-path.ts'

const [EDGE, SHARED, CLIENT] = ['203.0.113.7', '192.168.1.240', '198.51.100.2:40000']

function endOf(text: string): End {
  const [address = '', port] = text.split(':')
  return { address: addressOf(address), port: Number(port) }
}
const textOf = ({ address, port }: End): string => `${formatIpv4(address)}:${port}`
const routeOf = ({ from, to }: Packet): string => `${textOf(from)} > ${textOf(to)}`
const tcp = (from: string, to: string, flags = ACK): Packet =>
  readPacket(segmentFrame({ from: endOf(from), to: endOf(to) }, { flags, sequence: 1 }))!

function udp(from: string, to: string, payload: Uint8Array): Packet {
  const endpointOf = (text: string) => {
    const address = Uint8Array.from(text.replace(/:.*/, '').split('.'), Number)
    return { mac: new Uint8Array(6), address, port: endOf(text).port }
  }
  return readPacket(
    datagramFrame({ from: endpointOf(from), to: endpointOf(to), payload }).subarray(4),
  )!
}

/** A gateway with one virtual IP, on a LAN whose own subnet is public. */
function setUp(ports = [443]) {
  const state = { now: 0, isHeld: true }
  const clock: Clock = { now: () => state.now, unixMs: () => 0, schedule: () => () => {} }
  const [received, sent, claims]: [Packet[], Packet[], (readonly EdgeClaim[])[]] = [[], [], []]
  const path = new EdgePath({ clock })
  path.isEnabled = true
  const port = path.attach({
    ...{ address: addressOf(SHARED), epoch: 7n, isLocal: localTest('11.22.33.1/24') },
    isHeld: () => state.isHeld,
    ports: () => ports,
    receive: (packets) => received.push(...packets),
  })
  path.connect({
    ...{ address: EDGE, mtu: 1_500 },
    send: (frames) => sent.push(...frames.map((frame) => readPacket(frame)!)),
    claim: (now) => claims.push(now),
  })
  const arrive = (...packets: Packet[]): string[] => {
    path.receive(packets.map(({ frame }) => frame))
    return received.splice(0).map(routeOf)
  }
  return { state, path, port, received, sent, claims, arrive }
}

describe('EdgePath', () => {
  it('passes a public client to the virtual IP, with its address and a right checksum', () => {
    const { path, received } = setUp()
    path.receive([tcp(CLIENT, `${EDGE}:443`).frame])
    expect(received.map(routeOf)).toEqual([`${CLIENT} > ${SHARED}:443`])
    expect(isIntact(readSegment(received[0]!)!)).toBe(true)
  })

  it('drops local sources, other ports and other protocols', () => {
    const { arrive } = setUp()
    const sources = [
      '192.168.1.9',
      '10.77.0.1',
      '127.0.0.1',
      '100.64.0.1',
      '11.22.33.9',
      '224.0.0.1',
    ]
    expect(arrive(...sources.map((one) => tcp(`${one}:1`, `${EDGE}:443`)))).toEqual([])
    expect(arrive(...[22, 80, 61_443].map((one) => tcp(CLIENT, `${EDGE}:${one}`)))).toEqual([])
    expect(arrive(udp(CLIENT, `${EDGE}:443`, new Uint8Array(8)))).toEqual([])
  })

  it('replies through the edge to an unknown client, as after a takeover', async () => {
    const { port, sent } = setUp()
    expect(port.takes(tcp(`${SHARED}:443`, CLIENT).frame)).toBe(true)
    expect(port.takes(tcp(`${SHARED}:443`, '192.168.1.9:1').frame)).toBe(false)
    expect(port.takes(tcp(`${SHARED}:8080`, CLIENT).frame)).toBe(false)
    await Promise.resolve()
    expect(sent.map(routeOf)).toEqual([`${EDGE}:443 > ${CLIENT}`])
  })

  it('keeps replies and errors off the LAN while the edge is away, but not without an edge', () => {
    const { path, port } = setUp()
    const replies = [
      tcp(`${SHARED}:443`, CLIENT).frame,
      hostUnreachable(tcp(CLIENT, `${SHARED}:443`)),
    ]
    path.connect(undefined)
    expect(replies.map((frame) => port.takes(frame))).toEqual([true, true])
    path.isEnabled = false
    expect(replies.map((frame) => port.takes(frame))).toEqual([false, false])
  })

  it('leaves a client of a forwarded port to the LAN, until it has been silent', () => {
    const { state, port, arrive } = setUp()
    port.fromLan(tcp(CLIENT, `${SHARED}:443`), 0)
    expect(port.takes(tcp(`${SHARED}:443`, CLIENT).frame)).toBe(false)
    state.now = FORWARDED_IDLE_MS - 1
    expect(arrive(tcp(CLIENT, `${EDGE}:443`, SYN))).toEqual([])
    state.now++
    expect(arrive(tcp(CLIENT, `${EDGE}:443`))).toEqual([])
    expect(arrive(tcp(CLIENT, `${EDGE}:443`, SYN))).toHaveLength(1)
    expect(port.takes(tcp(`${SHARED}:443`, CLIENT).frame)).toBe(true)
  })

  it('claims its ports, and passes packets, only while it holds the address', async () => {
    const { state, port, claims, sent, arrive } = setUp()
    port.changed()
    state.isHeld = false
    port.changed()
    expect(claims).toEqual([[{ port: 443, epoch: 7n }], []])
    expect(arrive(tcp(CLIENT, `${EDGE}:443`))).toEqual([])
    port.takes(tcp(`${SHARED}:443`, CLIENT).frame)
    await Promise.resolve()
    expect(sent).toEqual([])
  })

  it('translates an error about the size of a packet', () => {
    const { path, received } = setUp()
    path.receive([tooLong(tcp(`${EDGE}:443`, CLIENT), 1_200)])
    expect(textOf(undelivered(received[0]!)!.from)).toBe(`${SHARED}:443`)
  })

  it('passes the fragments of the VPN both ways', async () => {
    const { port, sent, arrive } = setUp([51_820])
    const split = (from: string, to: string) =>
      fragmentsOf(udp(from, to, new Uint8Array(1_400)), 800)!
    expect(arrive(...split(CLIENT, `${EDGE}:51820`).map((one) => readPacket(one)!))).toHaveLength(2)
    expect(split(`${SHARED}:51820`, CLIENT).map((one) => port.takes(one))).toEqual([true, true])
    expect(split(`${SHARED}:51820`, '192.168.1.9:1').map((one) => port.takes(one))).toEqual([
      false,
      false,
    ])
    await Promise.resolve()
    expect(sent.map(({ from }) => formatIpv4(from.address))).toEqual([EDGE, EDGE])
  })

  it('bounds new connections by itself, whatever the edge sends', () => {
    const { arrive } = setUp()
    const flood = Array.from({ length: 2_000 }, (_, at) =>
      tcp(`11.1.${at >> 8}.${at & 0xff}:1`, `${EDGE}:443`, SYN),
    )
    expect(arrive(...flood)).toHaveLength(4 * EDGE_CONNECTIONS_PER_SECOND.all)
    expect(arrive(tcp(CLIENT, `${EDGE}:443`))).toHaveLength(1)
  })
})

describe('ConnectionLimit', () => {
  const { each } = EDGE_CONNECTIONS_PER_SECOND
  const allowed = (limit: ConnectionLimit, packet: Packet, now: number): number =>
    Array.from({ length: 1_000 }).filter(() => limit.allows(packet, now)).length

  it('gives one address its share, and leaves room for others', () => {
    const [limit, syn] = [new ConnectionLimit(), tcp(CLIENT, `${EDGE}:443`, SYN)]
    expect([allowed(limit, syn, 0), allowed(limit, syn, 1_000)]).toEqual([2 * each, each])
    expect(limit.allows(tcp('198.51.100.3:1', `${EDGE}:443`, SYN), 1_000)).toBe(true)
  })

  it("counts WireGuard's handshakes, and not its data", () => {
    const ofType = (type: number) => udp(CLIENT, `${EDGE}:51820`, Uint8Array.of(type, 0, 0, 0))
    const limit = new ConnectionLimit()
    expect([allowed(limit, ofType(1), 0), allowed(limit, ofType(4), 0)]).toEqual([2 * each, 1_000])
  })
})
