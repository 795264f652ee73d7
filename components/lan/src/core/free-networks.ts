/** Finds VM subnets that overlap none of a machine's routes, without I/O. */
import { formatIpv4, parseIpv4 } from '@mycelium/interface/ipv4'
import { formatIpv4Interface, type Ipv4Interface, isOverlapping } from './ipv4.ts'

/** The number of candidate subnets in each range. */
const NETWORKS = 50
/** Routes with shorter prefixes are default routes, whole or split in two, and are ignored. */
const PREFIX_MIN = 8

/**
 * The candidate gateway addresses, the best first. They begin after the subnet in the
 * documentation, which a node on this machine may use. If a VPN routes all of 10.0.0.0/8, the
 * benchmarking range (RFC 2544) remains, which no reachable machine uses.
 */
const CANDIDATES: readonly Ipv4Interface[] = [
  ...rangeOf((index) => `10.${78 + index}.0.1`),
  ...rangeOf((index) => `198.18.${index}.1`),
]

function rangeOf(address: (index: number) => string): readonly Ipv4Interface[] {
  return Array.from({ length: NETWORKS }, (_, index) => {
    return { host: parseIpv4(address(index)) ?? 0, prefixLength: 24 }
  })
}

/** Returns gateway addresses whose subnets overlap none of `taken`, the best first. */
export function freeNetworks(
  taken: readonly Ipv4Interface[],
  prefixLength = 24,
): readonly Ipv4Interface[] {
  const near = taken.filter(({ prefixLength }) => prefixLength >= PREFIX_MIN)
  return CANDIDATES.map(({ host }) => ({ host, prefixLength })).filter(
    (one) => !near.some((other) => isOverlapping(one, other)),
  )
}

/** Returns the destinations of the routes in the text of `/proc/net/route` (proc_net(5)). */
export function routesIn(text: string): readonly Ipv4Interface[] {
  return text
    .split('\n')
    .slice(1)
    .flatMap((line) => {
      const [, destination = '', , , , , , mask = ''] = line.split(/\s+/)
      if (!/^[\dA-F]{8}$/i.test(destination) || !/^[\dA-F]{8}$/i.test(mask)) return []
      const bits = addressOf(mask).toString(2)
      return [{ host: addressOf(destination), prefixLength: bits.replaceAll('0', '').length }]
    })
}

/** The bridges of local containers and VMs, whose packets leave with the machine's address. */
const LOCAL_BRIDGE = /^(?:docker|br-[\da-f]{12}\s|podman|cni|lx[cd]br|incusbr|virbr)/
/** The most subnets that a machine reports. It keeps the gateway's service record small. */
const SUBNETS_MAX = 16

/** Returns the subnets in which clients may be, such as `192.168.1.0/24`, from that text. */
export function clientSubnetsIn(text: string): string[] {
  const rows = text.split('\n').filter((line) => !LOCAL_BRIDGE.test(line))
  const routes = routesIn(rows.join('\n'))
    .filter(({ prefixLength }) => prefixLength >= PREFIX_MIN && prefixLength < 32)
    .map(formatIpv4Interface)
  // If there are too many, keep those in which a container engine looks first.
  const rank = (subnet: string): number => Number(!/^(?:172|192)\./.test(subnet))
  return [...new Set(routes)].toSorted((a, b) => rank(a) - rank(b)).slice(0, SUBNETS_MAX)
}

/** Returns an interface's default router, from the same text. */
export function routerIn(text: string, name: string): string | undefined {
  const rows = text.split('\n').map((line) => line.split(/\s+/))
  const [, , router = ''] = rows.find((row) => row[0] === name && row[7] === '00000000') ?? []
  return addressOf(router) === 0 ? undefined : formatIpv4(addressOf(router))
}

/**
 * Parses an address that the kernel printed as one number in host byte order, here little-endian.
 */
function addressOf(hex: string): number {
  const bytes = (hex.match(/../g) ?? []).map((byte) => parseInt(byte, 16))
  return parseIpv4(bytes.toReversed().join('.')) ?? 0
}
