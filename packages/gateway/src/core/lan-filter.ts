/**
 * The packet filter of a guest's card on the LAN. It keeps no state, so any gateway can take the
 * card over. It passes only untagged ARP, IPv4 and IPv6, since anything else could hide them.
 */
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { arpFrame, askedInArp, isGroup, isTo, SOURCE_AT } from './ethernet.ts'
import { LENGTH_BYTES } from './frame-batch.ts'
import {
  expandIpv6,
  formatIpv6,
  ICMPV6,
  IPV6,
  IPV6_ADDRESS_BYTES,
  IPV6_SOURCE_AT,
  readIpv6,
} from './ipv6.ts'
import { addressOf, IP_AT, IP_BYTES_MIN, IPV4, networkOf, readPacket, TCP } from './packet.ts'
import { uint16At, uint32At } from './tcp-segment.ts'

const ARP = 0x0806
const TYPE_AT = 12
/** ARP's hardware and protocol types and lengths for Ethernet and IPv4. */
const ARP_KINDS = Uint8Array.of(0, 1, 0x08, 0, 6, 4)
const [ARP_SENDER_MAC_AT, ARP_SENDER_AT, ARP_TARGET_AT, ARP_END] = [22, 28, 38, 42]
const [IPV4_PROTOCOL_AT, IPV4_SOURCE_AT, IPV4_TARGET_AT] = [IP_AT + 9, IP_AT + 12, IP_AT + 16]
/** The messages of neighbor discovery that name a target (RFC 4861). */
const [SOLICITATION, ADVERTISEMENT, REDIRECT] = [135, 136, 137]
const NDP_TARGET_AT = 8
/** A machine would take such a packet for one of its own. */
const LOOPBACK = '127.0.0.0/8'

/** The addresses that a guest must not use. */
export class ReservedAddresses {
  readonly #ipv4: ReadonlySet<number>
  readonly #subnets: readonly ((address: number) => boolean)[]
  readonly #ipv6: ReadonlySet<string>

  /**
   * @param texts - addresses of both families, and IPv4 subnets such as `10.77.0.0/24`
   * @throws {RangeError} an IPv4 address is malformed
   */
  constructor(texts: readonly string[]) {
    const kindOf = (text: string) => (text.includes(':') ? 6 : text.includes('/') ? 'subnet' : 4)
    const groups = Map.groupBy([LOOPBACK, ...texts], kindOf)
    this.#ipv4 = new Set(groups.get(4)?.map(addressOf))
    this.#subnets = groups.get('subnet')?.map(networkOf) ?? []
    this.#ipv6 = new Set(groups.get(6)?.map(expandIpv6))
  }

  /** Returns the IPv4 address at this offset if it is reserved. */
  ipv4At(frame: Uint8Array, at: number): string | undefined {
    const address = uint32At(frame, at)
    const isReserved = this.#ipv4.has(address) || this.#subnets.some((has) => has(address))
    return isReserved ? formatIpv4(address) : undefined
  }

  /** True for an address in one of the subnets. */
  isInSubnet(address: string): boolean {
    return !address.includes(':') && this.#subnets.some((has) => has(addressOf(address)))
  }

  /** Returns the IPv6 address at this offset if it is reserved. */
  ipv6At(frame: Uint8Array, at: number): string | undefined {
    const address = formatIpv6(frame.subarray(at))
    return this.#ipv6.has(address) ? address : undefined
  }
}

/** What happens to a frame of the guest. One that `claims` a reserved address is dropped. */
export type Verdict = 'pass' | 'drop' | { readonly claims: string }

const unlessClaimed = (claims: string | undefined): Verdict => (claims ? { claims } : 'pass')

/** Judges a frame that the guest sends from the card with the address `mac`. */
export function judgeSent(
  frame: Uint8Array,
  mac: Uint8Array,
  reserved: ReservedAddresses,
): Verdict {
  if (!isTo(frame.subarray(SOURCE_AT), mac)) return 'drop'
  switch (uint16At(frame, TYPE_AT)) {
    case ARP:
      return judgeArp(frame, mac, reserved)
    case IPV4:
      if (frame.length < IP_AT + IP_BYTES_MIN) return 'drop'
      return unlessClaimed(reserved.ipv4At(frame, IPV4_SOURCE_AT))
    case IPV6:
      return judgeIpv6(frame, reserved)
    default:
      return 'drop'
  }
}

/**
 * Returns the reply to a guest's ARP probe for a reserved address. The probe is dropped, so without
 * a reply its DHCP client would keep a lease that it cannot use.
 *
 * @param mac - the sender of the reply
 */
export function replyToProbe(
  frame: Uint8Array,
  mac: string,
  reserved: ReservedAddresses,
): Uint8Array | undefined {
  const { by } = askedInArp(frame) ?? {}
  const address = by?.address === '0.0.0.0' ? reserved.ipv4At(frame, ARP_TARGET_AT) : undefined
  if (by === undefined || address === undefined) return undefined
  return arpFrame('reply', { mac, address }, by).subarray(LENGTH_BYTES)
}

function judgeArp(frame: Uint8Array, mac: Uint8Array, reserved: ReservedAddresses): Verdict {
  const isPlain = frame.length >= ARP_END && isTo(frame.subarray(IP_AT), ARP_KINDS)
  if (!isPlain || !isTo(frame.subarray(ARP_SENDER_MAC_AT), mac)) return 'drop'
  if (uint32At(frame, ARP_SENDER_AT) !== 0)
    return unlessClaimed(reserved.ipv4At(frame, ARP_SENDER_AT))
  // A probe for no address is the announcement of the card's holder.
  if (uint32At(frame, ARP_TARGET_AT) === 0) return 'drop'
  // A probe makes a device that is probing too give the address up (RFC 5227).
  return unlessClaimed(reserved.ipv4At(frame, ARP_TARGET_AT))
}

function judgeIpv6(padded: Uint8Array, reserved: ReservedAddresses): Verdict {
  const packet = readIpv6(padded)
  if (packet === undefined) return 'drop'
  const { frame, protocol, part, bodyAt } = packet
  const source = reserved.ipv6At(frame, IPV6_SOURCE_AT)
  const type = protocol === ICMPV6 && part !== 'later' ? (frame[bodyAt] ?? 0) : 0
  if (source || ![SOLICITATION, ADVERTISEMENT, REDIRECT].includes(type))
    return unlessClaimed(source)
  // A fragment could hide the target, and RFC 6980 forbids it.
  if (part !== 'whole') return 'drop'
  const targetAt = bodyAt + NDP_TARGET_AT
  const target = reserved.ipv6At(frame, targetAt)
  if (type === REDIRECT)
    return unlessClaimed(target ?? reserved.ipv6At(frame, targetAt + IPV6_ADDRESS_BYTES))
  const from = frame.subarray(IPV6_SOURCE_AT, IPV6_SOURCE_AT + IPV6_ADDRESS_BYTES)
  // Without a source address, a solicitation is a probe like that of ARP (RFC 4862).
  const isQuestion = type === SOLICITATION && from.some((byte) => byte !== 0)
  return isQuestion ? 'pass' : unlessClaimed(target)
}

/**
 * Returns true if the holder's own machine may get a frame that is for its MAC address. It gets the
 * packet through its loopback interface, and would neither check the source nor refuse to route it.
 *
 * @param machine - its address on the LAN, such as `192.168.1.20/24`
 */
export function mayReachMachine(frame: Uint8Array, machine: string): boolean {
  const type = uint16At(frame, TYPE_AT)
  if (type !== IPV4 && type !== ARP) return false
  const isNear = networkOf(machine)(uint32At(frame, type === ARP ? ARP_SENDER_AT : IPV4_SOURCE_AT))
  if (type === ARP) return isNear
  // An IP option could route the packet on to another address.
  return isNear && frame[IP_AT] === 0x45 && uint32At(frame, IPV4_TARGET_AT) === addressOf(machine)
}

/** Returns true if a frame from the LAN may reach the card, whose TCP `closedPorts` nobody may. */
export function mayEnter(
  frame: Uint8Array,
  mac: Uint8Array,
  closedPorts: readonly number[],
): boolean {
  // An echo of its own probes would make the guest give up its addresses.
  if (!(isGroup(frame) || isTo(frame, mac)) || isTo(frame.subarray(SOURCE_AT), mac)) return false
  const type = uint16At(frame, TYPE_AT)
  if (type === ARP || (type === IPV4 && frame[IPV4_PROTOCOL_AT] !== TCP)) return true
  const packet = readPacket(frame) ?? readIpv6(frame)
  if (packet === undefined) return false
  const { protocol, part, bodyAt } = packet
  return protocol !== TCP || part === 'later' || !closedPorts.includes(uint16At(frame, bodyAt + 2))
}
