/** A server's side of DHCP, written from the RFCs and without the code under test. */
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { parseMac } from '../src/core/ethernet.ts'
import { datagramFrame, readDatagram } from '../src/core/udp-frame.ts'

export const CLIENT = { mac: '02:00:00:00:00:01', hostName: 'photos' }
export const SERVER = { mac: '02:00:00:00:00:fe', address: '192.0.2.1' }

export interface Reply {
  readonly xid: number
  readonly address?: string
  readonly mac?: string
  /** The bytes of the three fields that can hold options. */
  readonly options: readonly number[]
  readonly file?: readonly number[]
  readonly sname?: readonly number[]
}

export function secondsOption(code: number, seconds: number): number[] {
  return [code, 4, ...[24, 16, 8, 0].map((shift) => (seconds >>> shift) & 0xff)]
}

export function replyBytes(reply: Reply): Buffer {
  const { xid, address = '192.0.2.9', mac = CLIENT.mac, options, file = [], sname = [] } = reply
  const bytes = Buffer.alloc(240 + options.length)
  bytes.set([2, 1, 6])
  bytes.writeUInt32BE(xid, 4)
  bytes.set(ipv4Bytes(address), 16)
  bytes.set(parseMac(mac), 28)
  bytes.set(sname, 44)
  bytes.set(file, 108)
  bytes.set([99, 130, 83, 99, ...options], 236)
  return bytes
}

/** Wraps a message in a broadcast frame from the server. */
export function serverFrame(payload: Uint8Array): Uint8Array {
  const from = { mac: parseMac(SERVER.mac), address: ipv4Bytes(SERVER.address), port: 67 }
  const to = { mac: new Uint8Array(6).fill(255), address: new Uint8Array(4).fill(255), port: 68 }
  return datagramFrame({ from, to, payload }).subarray(4)
}

export interface Sent {
  readonly xid: number
  readonly options: ReadonlyMap<number, Buffer>
  /** The type and the fields that depend on the client's phase. */
  readonly line: string
}

export function readSent(frame: Uint8Array): Sent {
  const { from, to, payload } = readDatagram(frame)!
  const bytes = Buffer.from(payload)
  const options = new Map<number, Buffer>()
  for (let at = 240; bytes[at] !== 255; at += 2 + bytes[at + 1]!)
    options.set(bytes[at]!, bytes.subarray(at + 2, at + 2 + bytes[at + 1]!))
  const type = { 1: 'discover', 3: 'request', 4: 'decline', 7: 'release' }[options.get(53)![0]!]
  const own = bytes.subarray(12, 16).join('.')
  const parts = [
    type,
    own !== '0.0.0.0' && `from ${own}`,
    own !== from.address.join('.') && 'with another source address',
    options.has(50) && `for ${options.get(50)?.join('.')}`,
    options.has(54) && `of ${options.get(54)?.join('.')}`,
    to.mac[0] !== 255 && `to ${to.address.join('.')}`,
  ]
  return { xid: bytes.readUInt32BE(4), options, line: parts.filter(Boolean).join(' ') }
}
