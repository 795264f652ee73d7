import { viewOf } from '@mycelium/interface/bytes'
import { expect, it } from 'vitest'
import { undelivered } from '../../src/core/icmp.ts'
import { Nat } from '../../src/core/nat.ts'
import { ICMP, type Packet, seal, UDP } from '../../src/core/packet.ts'
import {
  CONNECTIONS_KEPT,
  PROMPTED_MAX,
  TcpConnections,
  TcpPrompts,
} from '../../src/core/tcp-prompts.ts'
import { end, packet, read } from '../packets.ts'

const [FIN, SYN, RESET, ACK] = [0x01, 0x02, 0x04, 0x10]
const [lan, guest, client] = [end('192.0.2.9', 80), end('10.77.0.2', 7), end('192.0.2.2', 5_000)]
const HEADERS_BYTES = 54

function segment(ack: number, { flags = ACK, bytes = 0, port = client.port } = {}): Packet {
  const frame = new Uint8Array(HEADERS_BYTES + bytes)
  frame.set(packet(guest, { ...client, port }, { flags }).frame.subarray(0, HEADERS_BYTES))
  viewOf(frame).setUint32(42, ack)
  frame[46] = 0x50
  return read(seal(frame))
}

/** Returns all that a new holder of `address` sends after the guest has sent these packets. */
function promptsAfter(sent: readonly Packet[], address = lan.address): Packet[] {
  const [nat, connections] = [new Nat(), new TcpConnections()]
  const to = { mac: '52:54:00:00:00:02', address: '10.77.0.2/24', port: guest.port }
  nat.publish([{ protocol: 'tcp', address: '192.0.2.9', port: lan.port, guest: to }])
  for (const one of sent) connections.note(one)
  const prompts = new TcpPrompts({ connections, nat }, address, 0)
  const all = []
  while (prompts.nextDeadline() < Infinity) all.push(...prompts.tick(prompts.nextDeadline()))
  return all.map(({ frame }) => read(frame))
}

it('repeats the last segment, and reports the byte that the guest awaits as undelivered', () => {
  const [first, ...rest] = promptsAfter([segment(1), segment(8, { bytes: 3 }), segment(8)])
  expect(first).toMatchObject({ from: lan, to: client, frame: { length: HEADERS_BYTES + 3 } })
  expect(rest.pop()).toEqual(first)
  expect(rest).toHaveLength(5)
  for (const error of rest) {
    expect(error).toMatchObject({ protocol: ICMP, to: { address: client.address } })
    expect([...error.frame.subarray(34, 36)]).toEqual([3, 1])
    expect(undelivered(error)?.from).toEqual(client)
    const quote = viewOf(error.frame.subarray(42))
    const quoted = [quote.getUint32(16), quote.getUint16(22), quote.getUint32(24)]
    expect(quoted).toEqual([lan.address, lan.port, 8])
  }
})

it.each([
  [1_514, 1_514],
  [1_515, HEADERS_BYTES],
])('of a frame of %i bytes, it repeats %i', (bytes, repeated) => {
  const [first] = promptsAfter([segment(1), segment(2, { bytes: bytes - HEADERS_BYTES })])
  expect(first?.frame).toEqual(seal(new Uint8Array(first?.frame ?? [])))
  expect(first?.frame).toHaveLength(repeated)
})

const established = [segment(1), segment(2)]

it.each([
  ['in its handshake', [segment(1, { flags: SYN | ACK }), segment(1, { flags: SYN | ACK })]],
  ['that the guest answers early', [segment(1, { flags: SYN | ACK }), segment(1, { bytes: 9 })]],
  ['that the guest opens', [segment(0, { flags: SYN }), segment(5), segment(5, { bytes: 9 })]],
  ['that reuses its ports', [...established, segment(70, { flags: SYN | ACK }), segment(70)]],
  ['that is closed', [...established, segment(2, { flags: FIN | ACK }), segment(3)]],
  ['that is reset', [...established, segment(2, { flags: RESET })]],
  ['of UDP', established.map((one) => ({ ...one, protocol: UDP }))],
])('leaves a connection %s alone', (_, sent) => {
  expect(promptsAfter(sent)).toEqual([])
})

it('leaves the connections of other addresses alone', () => {
  expect(promptsAfter(established, lan.address + 1)).toEqual([])
})

it('prompts the most recent connections, and remembers a bounded number', () => {
  const ports = Array.from({ length: 2 * CONNECTIONS_KEPT + 1 }, (_, index) => index + 1)
  const sent = ports.flatMap((port) => [segment(1, { port }), segment(2, { port })])
  const repeated = promptsAfter(sent).filter(({ protocol }) => protocol !== ICMP)
  expect(new Set(repeated.map(({ to }) => to.port))).toEqual(new Set(ports.slice(-PROMPTED_MAX)))
  const connections = new TcpConnections()
  for (const one of sent) connections.note(one)
  expect(connections.established().length).toBeLessThan(2 * CONNECTIONS_KEPT)
})
