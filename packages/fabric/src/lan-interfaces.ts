import type { NetworkInterfaceInfo } from 'node:os'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { guestSubnetTest } from '@mycelium/interface/net'
import { isLoopbackOnly } from './addresses.ts'

/** An IPv4 address of this machine on a LAN. */
export interface LanInterface {
  readonly address: string
  readonly netmask: string
  /** The hardware address. It changes when a virtual interface is created anew. */
  readonly mac: string
}

/** Linux lets a socket join a group on this many interfaces (`igmp_max_memberships`). */
const INTERFACES_MAX = 20

/**
 * Selects the interfaces for mDNS from the result of `os.networkInterfaces()`. A node that listens
 * only on particular IPv4 addresses, besides loopback, uses only those.
 */
export function lanInterfaces(
  all: NodeJS.Dict<readonly NetworkInterfaceInfo[]>,
  listen: readonly string[],
): readonly LanInterface[] {
  if (isLoopbackOnly(listen)) return []
  const hosts = listen
    .filter((address) => !isLoopbackOnly([address]))
    .flatMap((address) => /^\/ip4\/([^/]+)/.exec(address)?.[1] ?? [])
  const isAny = hosts.length === 0 || hosts.includes('0.0.0.0')
  const isOfGuests = guestSubnetTest(all)
  return Object.values(all)
    .flatMap((addresses) => addresses ?? [])
    .filter(
      ({ family, internal, cidr }) => family === 'IPv4' && !internal && !cidr?.endsWith('/32'),
    )
    .filter(({ address }) => !isOfGuests(address) && (isAny || hosts.includes(address)))
    .slice(0, INTERFACES_MAX)
    .map(({ address, netmask, mac }) => ({ address, netmask, mac }))
}

/** Returns the first interface whose subnet contains `host`. */
export function interfaceTo(
  interfaces: readonly LanInterface[],
  host: string,
): LanInterface | undefined {
  const bitsOf = (text: string): number => parseIpv4(text) ?? 0
  return interfaces.find(
    ({ address, netmask }) => ((bitsOf(address) ^ bitsOf(host)) & bitsOf(netmask)) === 0,
  )
}

/**
 * Returns the TCP port at which a node accepts connections to its IPv4 address `host`.
 *
 * @param addresses - its listen addresses, then those it announces, which resolve port 0
 */
export function portAt(host: string, addresses: readonly string[]): number | undefined {
  for (const address of addresses) {
    const [, at, port] = /^\/ip4\/([^/]+)\/tcp\/([1-9]\d*)(?:\/p2p\/\w+)?$/.exec(address) ?? []
    if (at === host || at === '0.0.0.0') return Number(port)
  }
  return undefined
}
