import { formatIpv4, parseIpv4 } from '@mycelium/interface/ipv4'

/** An IPv4 address of somebody in a network, as `10.77.0.2/24`. */
export interface Ipv4Interface {
  readonly host: number
  readonly prefixLength: number
}

/** Networks of fewer addresses have none for guests, larger ones are not one network. */
const PREFIX_MIN = 8
const PREFIX_MAX = 30
const LOOPBACK = 127
/** From 224.0.0.0 on: groups, and what is reserved. */
const MULTICAST = 224

/** @returns nothing if it is no address that a machine can have in a network with others */
export function parseIpv4Interface(text: string): Ipv4Interface | undefined {
  const [address = '', prefix = '', ...more] = text.split('/')
  const host = parseIpv4(address)
  const prefixLength = /^\d{1,2}$/.test(prefix) ? Number(prefix) : 0
  if (host === undefined || more.length > 0) return undefined
  if (prefixLength < PREFIX_MIN || prefixLength > PREFIX_MAX) return undefined
  const first = host >>> 24
  if (first === 0 || first === LOOPBACK || first >= MULTICAST) return undefined
  const one = { host, prefixLength }
  return isHostOf(one, host) ? one : undefined
}

export function formatIpv4Interface({ host, prefixLength }: Ipv4Interface): string {
  return `${formatIpv4(host)}/${prefixLength}`
}

/** Whether some address is in both. */
export function isOverlapping(one: Ipv4Interface, other: Ipv4Interface): boolean {
  return firstOf(one) <= lastOf(other) && firstOf(other) <= lastOf(one)
}

export function isSameNetwork(one: Ipv4Interface, other: Ipv4Interface): boolean {
  return one.prefixLength === other.prefixLength && firstOf(one) === firstOf(other)
}

/** Neither the network's own address nor that of everybody in it is one for a machine. */
export function isHostOf(network: Ipv4Interface, host: number): boolean {
  return host > firstOf(network) && host < lastOf(network)
}

/** The lowest address of its network that nobody has. */
export function firstFreeHost(
  network: Ipv4Interface,
  taken: ReadonlySet<number | undefined>,
): number | undefined {
  for (let host = firstOf(network) + 1; host < lastOf(network); host++) {
    if (!taken.has(host)) return host
  }
  return undefined
}

/** The network's own address. */
export function firstOf({ host, prefixLength }: Ipv4Interface): number {
  const size = 2 ** (32 - prefixLength)
  return host - (host % size)
}

/** The address of everybody. */
function lastOf(network: Ipv4Interface): number {
  return firstOf(network) + 2 ** (32 - network.prefixLength) - 1
}
