import type { NodeId } from '@mycelium/interface'

const LOOPBACK = /^\/(?:ip4\/127\.|ip6\/::1\/)/
const LOCALHOST = /^\/dns[46]?\/localhost\//
/** The addresses that stay ahead of public ones: loopback, and one for each of four LANs. */
const LEADING_MAX = 5
/** The public addresses that follow them. IPv6 may add a temporary one each day. */
const EARLY_PUBLIC_MAX = 4

/**
 * Orders a node's addresses for its peers, which take only the first 16. Private ones lead, since
 * they are the shorter way within a LAN. But a machine has one for each bridge of its containers,
 * and those must not displace the public ones, or those behind relays.
 */
export function inAdvertisedOrder<Address>(own: {
  readonly privates: readonly Address[]
  readonly publics: readonly Address[]
  readonly relayed?: readonly Address[]
}): Address[] {
  const { privates, publics, relayed = [] } = own
  return [
    ...privates.slice(0, LEADING_MAX),
    ...publics.slice(0, EARLY_PUBLIC_MAX),
    ...relayed,
    ...privates.slice(LEADING_MAX),
    ...publics.slice(EARLY_PUBLIC_MAX),
  ]
}

/** Returns true if there are listen addresses, and no other machine can reach any of them. */
export function isLoopbackOnly(listen: readonly string[]): boolean {
  return listen.length > 0 && listen.every((one) => LOOPBACK.test(one) || LOCALHOST.test(one))
}

/** Returns true if the multiaddr leads through a relay. */
export function isRelayedAddress(address: string): boolean {
  return address.includes('/p2p-circuit')
}

/** Returns the host with which a multiaddr begins, such as `192.0.2.1`. */
export function hostOf(address: string): string {
  return address.split('/')[2] ?? ''
}

/** Appends the peer's ID to each address, so that a dial succeeds only with that peer. */
export function dialableAddresses(peer: NodeId, addresses: readonly string[]): string[] {
  return addresses.map((address) =>
    address.endsWith(`/p2p/${peer}`) ? address : `${address}/p2p/${peer}`,
  )
}

/**
 * Filters a peer's announced addresses. Loopback ones are kept only if it connected over loopback.
 */
export function reachableAddresses(addresses: readonly string[], cameFrom: string): string[] {
  const isHere = LOOPBACK.test(cameFrom)
  return addresses.filter((address) => isHere || !LOOPBACK.test(address))
}

/**
 * Returns true if a dial of a peer's address would reach this node itself. Machines have addresses
 * in common, such as those of loopback and of Docker's bridge, and use the same port. An address
 * behind a relay is shared too, but leads to the peer that it names.
 */
export function isOwnAddress(address: string, own: readonly string[]): boolean {
  const socketOf = (one: string): string => one.replace(/\/p2p\/\w+$/, '')
  const socket = socketOf(address)
  return !isRelayedAddress(socket) && own.some((one) => socketOf(one) === socket)
}
