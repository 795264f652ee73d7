import { formatIpv4, isUnicast, parseIpv4 } from '@mycelium/interface/ipv4'

/** An IPv4 address with its prefix length, such as `10.77.0.2/24`. */
export interface Ipv4Interface {
  readonly host: number
  readonly prefixLength: number
}

/**
 * The allowed prefix lengths. Smaller subnets have no address left for guests, and larger ones are
 * not one network.
 */
const PREFIX_MIN = 8
const PREFIX_MAX = 30

/** @returns undefined unless the text is a valid host address in a subnet with room for others */
export function parseIpv4Interface(text: string): Ipv4Interface | undefined {
  const [address = '', prefix = '', ...more] = text.split('/')
  const host = parseIpv4(address)
  const prefixLength = /^\d{1,2}$/.test(prefix) ? Number(prefix) : 0
  if (host === undefined || more.length > 0) return undefined
  if (prefixLength < PREFIX_MIN || prefixLength > PREFIX_MAX) return undefined
  if (!isUnicast(host)) return undefined
  const one = { host, prefixLength }
  return isHostOf(one, host) ? one : undefined
}

export function formatIpv4Interface({ host, prefixLength }: Ipv4Interface): string {
  return `${formatIpv4(host)}/${prefixLength}`
}

/** Returns true if the two subnets share an address. */
export function isOverlapping(one: Ipv4Interface, other: Ipv4Interface): boolean {
  return firstOf(one) <= lastOf(other) && firstOf(other) <= lastOf(one)
}

export function isSameNetwork(one: Ipv4Interface, other: Ipv4Interface): boolean {
  return one.prefixLength === other.prefixLength && firstOf(one) === firstOf(other)
}

/** Returns true if `host` is in the subnet and is neither its network nor its broadcast address. */
export function isHostOf(network: Ipv4Interface, host: number): boolean {
  return host > firstOf(network) && host < lastOf(network)
}

/** Returns the lowest free host address of the subnet. */
export function firstFreeHost(
  network: Ipv4Interface,
  taken: ReadonlySet<number | undefined>,
): number | undefined {
  for (let host = firstOf(network) + 1; host < lastOf(network); host++) {
    if (!taken.has(host)) return host
  }
  return undefined
}

/** Returns the network address. */
export function firstOf({ host, prefixLength }: Ipv4Interface): number {
  const size = 2 ** (32 - prefixLength)
  return host - (host % size)
}

/** Returns the broadcast address. */
function lastOf(network: Ipv4Interface): number {
  return firstOf(network) + 2 ** (32 - network.prefixLength) - 1
}
