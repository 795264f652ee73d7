/** Networks for VMs that collide with nothing which a machine reaches already. Pure. */
import { formatIpv4, parseIpv4 } from '@mycelium/interface/ipv4'
import { type Ipv4Interface, isOverlapping } from './ipv4.ts'

/** Of each range. */
const NETWORKS = 50
/** Routes of shorter prefixes are ways to the rest of the world, in one part or in two. */
const PREFIX_MIN = 8

/**
 * Addresses for a gateway, the best first: beside the one that the documentation shows, which a
 * node of this machine may get. Where a VPN leads to all of 10.0.0.0/8, those for measurements (RFC
 * 2544), which nobody uses for machines that must be reached.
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

/** Gateways of networks that overlap none of `taken`, the best first. */
export function freeNetworks(
  taken: readonly Ipv4Interface[],
  prefixLength = 24,
): readonly Ipv4Interface[] {
  const near = taken.filter(({ prefixLength }) => prefixLength >= PREFIX_MIN)
  return CANDIDATES.map(({ host }) => ({ host, prefixLength })).filter(
    (one) => !near.some((other) => isOverlapping(one, other)),
  )
}

/** Where the routes of this machine lead, as `/proc/net/route` has them (proc_net(5)). */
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

/** The default router on an interface, in the same file. */
export function routerIn(text: string, name: string): string | undefined {
  const rows = text.split('\n').map((line) => line.split(/\s+/))
  const [, , router = ''] = rows.find((row) => row[0] === name && row[7] === '00000000') ?? []
  return addressOf(router) === 0 ? undefined : formatIpv4(addressOf(router))
}

/** The kernel prints the four bytes as one number of the machine, here the last byte first. */
function addressOf(hex: string): number {
  const bytes = (hex.match(/../g) ?? []).map((byte) => parseInt(byte, 16))
  return parseIpv4(bytes.toReversed().join('.')) ?? 0
}
