/** The addresses that a guest may send from. */

export interface GuestAddresses {
  /** The MAC address of its network card, six bytes. */
  readonly mac: Uint8Array
  /** IPv4 addresses that it may use, four bytes each. */
  readonly addresses: readonly Uint8Array[]
}

const TYPE_IPV4 = 0x0800
const TYPE_ARP = 0x0806
/** Reverse ARP, with which QEMU tells switches that a guest has moved. */
const TYPE_RARP = 0x8035
const IPV4_SOURCE = 26
const IPV4_BYTES_MIN = 34
const ARP_SENDER_MAC = 22
const ARP_SENDER_IPV4 = 28
const ARP_BYTES_MIN = 42
const UNSPECIFIED = Uint8Array.of(0, 0, 0, 0)

/**
 * The anti-spoofing check. Returns true if the Ethernet, ARP and IPv4 source addresses are the
 * guest's own, or 0.0.0.0 while it has no address yet. All other protocols, so far including IPv6,
 * are refused because they could hide another sender, as a VLAN tag does.
 */
export function isFromGuest(frame: Uint8Array, guest: GuestAddresses): boolean {
  if (!equals(frame, 6, guest.mac)) return false
  const type = ((frame[12] ?? 0) << 8) | (frame[13] ?? 0)
  switch (type) {
    case TYPE_IPV4:
      return frame.length >= IPV4_BYTES_MIN && isOwn(frame, IPV4_SOURCE, guest)
    case TYPE_ARP:
      return (
        frame.length >= ARP_BYTES_MIN &&
        equals(frame, ARP_SENDER_MAC, guest.mac) &&
        isOwn(frame, ARP_SENDER_IPV4, guest)
      )
    case TYPE_RARP:
      return frame.length >= ARP_BYTES_MIN && equals(frame, ARP_SENDER_MAC, guest.mac)
    default:
      return false
  }
}

function isOwn(frame: Uint8Array, at: number, { addresses }: GuestAddresses): boolean {
  return [UNSPECIFIED, ...addresses].some((address) => equals(frame, at, address))
}

function equals(frame: Uint8Array, at: number, bytes: Uint8Array): boolean {
  return bytes.every((byte, index) => frame[at + index] === byte)
}
