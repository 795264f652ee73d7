/** Parses and builds MAC addresses, ARP packets and Ethernet headers. */
import { ipv4Bytes } from '@mycelium/interface/ipv4'

/**
 * Parses a MAC address.
 * @throws {RangeError} it is not like 52:54:00:12:34:56, or is a multicast address
 */
export function parseMac(text: string): Uint8Array {
  const mac = Uint8Array.from(text.split(':'), (part) => Number.parseInt(part, 16))
  if (!/^[\da-f]{2}(?::[\da-f]{2}){5}$/i.test(text) || isGroup(mac)) {
    throw new RangeError(`mac must be a unicast address like 52:54:00:12:34:56, got ${text}`)
  }
  return mac
}

/** A network card and its IPv4 address. */
export interface Station {
  readonly mac: string
  readonly address: string
}

/**
 * The source of frames that a gateway builds for a remote client. Guests reply by their routes, not
 * to it. The gateway's own address would tell hosts that the reply may take another way.
 */
export const REMOTE_MAC: readonly number[] = [2, 0, 0, 0, 0, 0]

const ARP = 0x0806
const IPV4 = 0x0800
/** ARP's hardware and protocol types and lengths for Ethernet and IPv4. */
const ARP_KINDS = [0, 1, 0x08, 0, 6, 4] as const
/** Offsets in a frame of the source, the EtherType and the ARP fields. */
export const SOURCE_AT = 6
const TYPE_AT = 12
const OPERATION_AT = 20
const SENDER_AT = 22
const TARGET_ADDRESS_AT = 38
const IPV4_TARGET_AT = 30

/**
 * Builds a length-prefixed ARP frame from `sender`. A request is broadcast, and a reply goes to
 * `target`. A request for the sender's own address is an announcement (gratuitous ARP).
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

export function formatMac(mac: Uint8Array): string {
  return Array.from(mac, (byte) => byte.toString(16).padStart(2, '0')).join(':')
}

export interface Arp {
  readonly isQuestion: boolean
  readonly by: Station
  /** The target IPv4 address. */
  readonly address: string
}

/**
 * Parses an ARP frame. Returns undefined for other frames, and if the sender's MAC is multicast.
 */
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

/** Returns the sender and target address of an ARP request, or undefined for any other frame. */
export function askedInArp(frame: Uint8Array): Omit<Arp, 'isQuestion'> | undefined {
  const arp = readArp(frame)
  return arp?.isQuestion === true ? { by: arp.by, address: arp.address } : undefined
}

/**
 * Replaces a frame's source in place, and in an ARP frame also the sender that it names.
 * @returns the former source
 */
export function replaceSender(frame: Uint8Array, mac: Uint8Array): Uint8Array {
  const former = new Uint8Array(frame.subarray(SOURCE_AT, TYPE_AT))
  frame.set(mac, SOURCE_AT)
  if (readArp(frame)) frame.set(mac, SENDER_AT)
  return former
}

/** Returns the destination address of an IPv4 frame, or undefined for any other frame. */
export function ipv4Target(frame: Uint8Array): string | undefined {
  const isIpv4 = frame[TYPE_AT] === IPV4 >> 8 && frame[TYPE_AT + 1] === (IPV4 & 0xff)
  return isIpv4 ? frame.subarray(IPV4_TARGET_AT, IPV4_TARGET_AT + 4).join('.') : undefined
}

/** Returns true for a broadcast or multicast destination. */
export function isGroup(frame: Uint8Array): boolean {
  return ((frame[0] ?? 0) & 1) === 1
}

/** Returns true if the frame's destination is `mac`. */
export function isTo(frame: Uint8Array, mac: Uint8Array): boolean {
  return mac.every((byte, index) => frame[index] === byte)
}
