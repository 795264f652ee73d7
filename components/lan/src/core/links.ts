/** Decides which of a machine's interfaces are on the LAN. */
import { isHostOf, parseIpv4Interface } from './ipv4.ts'
import type { Pool } from './plan.ts'

/** The private networks of RFC 1918. */
const PRIVATE = /^(?:10|192\.168|172\.(?:1[6-9]|2\d|3[01]))\./

interface Link {
  /** The machine's address on the interface, such as `192.168.1.20/24`. */
  readonly address: string
  /** The default router. */
  readonly router?: string | undefined
}

/** The addresses of carrier-grade NAT (RFC 6598), which VPNs use too, and link-local ones. */
const UNROUTED = /^(?:100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])|169\.254)\./

/** Returns true unless the address is one that the Internet cannot reach. */
export function isPublicAddress(address: string): boolean {
  return !PRIVATE.test(address) && !UNROUTED.test(address)
}

/** Returns true if `host` is a host address in the interface's subnet. */
export function isOnLink({ address }: Link, host: number | undefined): boolean {
  const own = parseIpv4Interface(address)
  return own !== undefined && host !== undefined && isHostOf(own, host)
}

/**
 * Returns the interfaces for a pool. For a range, their subnet contains all of it. For DHCP, they
 * have a default route if any interface has one, which leaves out the bridges of containers. They
 * also have a private address, so that nothing is published on the Internet. The gateways' own
 * addresses are chosen likewise, but may be public, and may have no subnet, as on rented servers.
 */
export function linksFor<One extends Link>(pool: Pool, links: readonly One[]): readonly One[] {
  if (typeof pool === 'object')
    return links.filter((link) => isOnLink(link, pool.first) && isOnLink(link, pool.last))
  const usable = links.filter(({ address }) =>
    pool === 'own' ? !address.startsWith('127.') : parseIpv4Interface(address),
  )
  const routed = usable.filter(({ router }) => router !== undefined)
  const best = routed.length > 0 ? routed : usable
  return pool === 'own' ? best : best.filter(({ address }) => PRIVATE.test(address))
}
