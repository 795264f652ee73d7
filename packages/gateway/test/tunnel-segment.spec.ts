import { viewOf } from '@mycelium/interface/bytes'
import { expect, it, vi } from 'vitest'
import { batchOf, framesIn } from '../src/core/frame-batch.ts'
import { tooLong } from '../src/core/icmp.ts'
import { ICMP, type Packet, TCP, UDP } from '../src/core/packet.ts'
import { readSegment, segmentFrame } from '../src/core/tcp-segment.ts'
import { withTunnel } from '../src/tunnel-segment.ts'
import { end, packet, read } from './packets.ts'

const [SYN, ACK] = [{ flags: 0x02 }, { flags: 0x10 }]
const udp = { protocol: UDP }
const [phone, stranger] = [end('10.76.0.2', 5_000), end('10.76.0.3', 5_000)]
const [web, database] = [end('10.77.0.2', 80), end('10.77.0.2', 5_432)]
const lan = end('192.168.1.9', 80)

/** Returns a tunnel, and functions that send a packet and tell where something has arrived. */
function open() {
  const arrived: { readonly at: string; readonly packet: Packet }[] = []
  const sink = (at: string) => (frames: Uint8Array) => {
    for (const frame of framesIn(frames)) arrived.push({ at, packet: read(frame) })
  }
  let inbound = sink('nowhere')
  const segment = withTunnel(
    { send: sink('outside'), receive: (deliver) => (inbound = deliver), close: () => {} },
    '02:00:00:00:00:01',
  )
  segment.receive(sink('guest'), () => {})
  const tunnel = segment.open({
    subnet: '10.76.0.0/24',
    nameServer: '10.76.0.1',
    answerLocally: (_, asker) => Buffer.from(asker),
    deliver: sink('client'),
  })
  const ports = (['tcp', 'udp'] as const).map((protocol) => ({ protocol, port: 80 }))
  tunnel.allow([{ address: '10.77.0.2', mac: '02:00:00:00:00:02', ports, clients: ['10.76.0.2'] }])
  const by =
    (send: (frames: Uint8Array) => void) =>
    ({ frame }: Packet): string => {
      send(batchOf([frame]))
      return arrived
        .splice(0)
        .map(({ at }) => at)
        .join()
    }
  const [client, guest] = [by((one) => tunnel.send(one)), by((one) => segment.send(one))]
  return { tunnel, arrived, client, guest, outside: by(inbound) }
}

function withByte({ frame }: Packet, at: number, value: number): Packet {
  return read(frame.with(at, value))
}

it('passes a connection that it has never seen begin, until the rule goes', () => {
  const { tunnel, client, guest } = open()
  const both = () => [guest(packet(web, phone, ACK)), client(packet(phone, web, ACK))]
  expect(both()).toEqual(['client', 'guest'])
  tunnel.allow([])
  expect(both()).toEqual(['', ''])
})

it('refuses other ports, clients and destinations', () => {
  const { client } = open()
  for (const to of [database, stranger, lan]) {
    expect(client(packet(phone, to, SYN))).toBe('client')
    expect([client(packet(phone, to, ACK)), client(packet(phone, to, udp))]).toEqual(['', ''])
  }
  expect([client(packet(stranger, web, ACK)), client(packet(lan, web, SYN))]).toEqual(['', ''])
})

it('passes fragments only of UDP, and ICMP errors only about open ports', () => {
  const { client, guest } = open()
  expect(client(withByte(packet(phone, web, udp), 21, 1))).toBe('guest')
  expect(client(withByte(packet(phone, web), 21, 1))).toBe('')
  expect(client(read(tooLong(packet(web, phone), 1_000)))).toBe('guest')
  expect(client(read(tooLong(packet(database, phone), 1_000)))).toBe('')
  expect(client(withByte(packet(phone, web, { protocol: ICMP }), 34, 8))).toBe('guest')
  expect(guest(withByte(packet(web, phone, { protocol: ICMP }), 34, 8))).toBe('')
})

it('lets a guest only answer', () => {
  const { client, guest } = open()
  expect([guest(packet(web, phone, SYN)), guest(packet(web, phone, udp))]).toEqual(['', ''])
  client(packet(phone, web, udp))
  expect(guest(packet(web, phone, udp))).toBe('client')
  expect(guest(packet(web, lan))).toBe('outside')
})

it('keeps its subnet from strangers while it is open', () => {
  const { tunnel, client, outside } = open()
  expect([outside(packet(phone, web)), outside(packet(lan, web))]).toEqual(['', 'guest'])
  tunnel.close()
  expect([outside(packet(phone, web)), client(packet(phone, web))]).toEqual(['guest', ''])
})

it('answers DNS queries, and knows who asks', async () => {
  const { client, arrived } = open()
  client(packet(phone, end('10.76.0.1', 53), udp))
  const { packet: answer } = await vi.waitUntil(() => arrived[0])
  expect([answer.to, Buffer.from(answer.frame).toString('utf8', 42)]).toEqual([phone, '10.76.0.2'])
})

it('accepts TCP only on the port of its name server', () => {
  const { client, arrived, tunnel } = open()
  const ends = { from: phone, to: end('10.76.0.1', 53) }
  tunnel.send(batchOf([segmentFrame(ends, { ...SYN, sequence: 1 })]))
  expect(arrived.splice(0).map((one) => readSegment(one.packet)?.flags)).toEqual([0x12])
  expect(client(packet(phone, end('10.76.0.1', 54), ACK))).toBe('')
})

it('prompts established connections', () => {
  const { tunnel, guest, arrived } = open()
  for (const acknowledged of [1, 2]) {
    const sent = packet(web, phone, ACK)
    viewOf(sent.frame).setUint32(42, acknowledged)
    guest(sent)
  }
  tunnel.prompt()
  expect(new Set(arrived.map((one) => one.packet.protocol))).toEqual(new Set([TCP, ICMP]))
})
