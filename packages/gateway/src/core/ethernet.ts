/** Addresses, as people write them and as they stand in frames. */
import { ipv4Bytes } from '@mycelium/interface/ipv4'

/** @throws {RangeError} not like 52:54:00:12:34:56, or that of a group */
export function parseMac(text: string): Uint8Array {
  const mac = Uint8Array.from(text.split(':'), (part) => Number.parseInt(part, 16))
  if (!/^[\da-f]{2}(?::[\da-f]{2}){5}$/i.test(text) || isGroup(mac)) {
    throw new RangeError(`mac must be like 52:54:00:12:34:56, and of one card, got ${text}`)
  }
  return mac
}

/** A card, and its IPv4 address. */
export interface Station {
  readonly mac: string
  readonly address: string
}

const ARP = 0x0806
const IPV4 = 0x0800
/** Ethernet and IPv4, as ARP names them. */
const ARP_KINDS = [0, 1, 0x08, 0, 6, 4] as const
/** Where a frame has its type, and an ARP packet its parts. */
const TYPE_AT = 12
const OPERATION_AT = 20
const SENDER_AT = 22
const TARGET_ADDRESS_AT = 38
const IPV4_TARGET_AT = 30

/**
 * ARP from `sender`, behind its length: a request goes to everybody, a reply to `target`. A request
 * for its own address tells everybody that it is there.
 */
export function arpFrame(
  kind: 'request' | 'reply',
  sender: Station,
  target: { readonly mac?: string; readonly address: string },
): Uint8Array {
  const mac = parseMac(sender.mac)
  const isReply = kind === 'reply' && target.mac !== undefined
  const to = isReply ? parseMac(target.mac) : new Uint8Array(6)
  const frame = [
    ...(isReply ? to : [0xff, 0xff, 0xff, 0xff, 0xff, 0xff]),
    ...[...mac, ARP >> 8, ARP & 0xff, ...ARP_KINDS, 0, isReply ? 2 : 1],
    ...[...mac, ...ipv4Bytes(sender.address), ...to, ...ipv4Bytes(target.address)],
  ]
  return Uint8Array.from([0, 0, 0, frame.length, ...frame])
}

function formatMac(mac: Uint8Array): string {
  return Array.from(mac, (byte) => byte.toString(16).padStart(2, '0')).join(':')
}

export interface Arp {
  readonly isQuestion: boolean
  readonly by: Station
  /** That is asked for, or is answered. */
  readonly address: string
}

/** Nothing: the frame is no ARP of one card. */
export function readArp(frame: Uint8Array): Arp | undefined {
  const isArp = frame[TYPE_AT] === ARP >> 8 && frame[TYPE_AT + 1] === (ARP & 0xff)
  const isWhole = frame.length >= TARGET_ADDRESS_AT + 4
  if (!isArp || !isWhole || isGroup(frame.subarray(SENDER_AT))) return undefined
  const ipv4 = (start: number): string => frame.subarray(start, start + 4).join('.')
  return {
    isQuestion: frame[OPERATION_AT] === 0 && frame[OPERATION_AT + 1] === 1,
    by: { mac: formatMac(frame.subarray(SENDER_AT, SENDER_AT + 6)), address: ipv4(SENDER_AT + 6) },
    address: ipv4(TARGET_ADDRESS_AT),
  }
}

/** Who asks for which address; nothing: the frame is no such question. */
export function askedInArp(frame: Uint8Array): Omit<Arp, 'isQuestion'> | undefined {
  const arp = readArp(frame)
  return arp?.isQuestion === true ? { by: arp.by, address: arp.address } : undefined
}

/** To whom a packet goes; nothing: the frame holds none of IPv4. */
export function ipv4Target(frame: Uint8Array): string | undefined {
  const isIpv4 = frame[TYPE_AT] === IPV4 >> 8 && frame[TYPE_AT + 1] === (IPV4 & 0xff)
  return isIpv4 ? frame.subarray(IPV4_TARGET_AT, IPV4_TARGET_AT + 4).join('.') : undefined
}

/** Whether a frame goes to several: broadcast or multicast. */
export function isGroup(frame: Uint8Array): boolean {
  return ((frame[0] ?? 0) & 1) === 1
}

export function isTo(frame: Uint8Array, mac: Uint8Array): boolean {
  return mac.every((byte, index) => frame[index] === byte)
}
