/** Decides which of a machine's interfaces are on the LAN. */
import { isHostOf, parseIpv4Interface } from '../ipv4.ts'
import type { Pool } from './plan.ts'

/** The private networks of RFC 1918. */
const PRIVATE = /^(?:10|192\.168|172\.(?:1[6-9]|2\d|3[01]))\./

interface Link {
  /** The machine's address on the interface, such as `192.168.1.20/24`. */
  readonly address: string
  /** The default router. */
  readonly router?: string | undefined
}

/** Returns true if `host` is a host address in the interface's subnet. */
export function isOnLink({ address }: Link, host: number | undefined): boolean {
  const own = parseIpv4Interface(address)
  return own !== undefined && host !== undefined && isHostOf(own, host)
}

/**
 * Returns the interfaces for a pool. For a range, their subnet contains all of it. For DHCP, they
 * have a default route if any interface has one, which leaves out the bridges of containers. They
 * also have a private address, so that nothing is published on the Internet.
 */
export function linksFor<One extends Link>(pool: Pool, links: readonly One[]): readonly One[] {
  if (pool !== 'dhcp')
    return links.filter((link) => isOnLink(link, pool.first) && isOnLink(link, pool.last))
  const routed = links.filter(({ router }) => router !== undefined)
  return (routed.length > 0 ? routed : links).filter(({ address }) => PRIVATE.test(address))
}
