/** Finds this machine's interfaces on the LAN. */
import { readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import type { LanLink } from '@mycelium/gateway'
import { clientSubnetsIn, routerIn } from '../../core/free-networks.ts'
import type { Pool } from '../../core/plan.ts'
import { linksFor } from '../../core/links.ts'

function readRoutes(): string {
  return process.platform === 'linux' ? readFileSync('/proc/net/route', 'latin1') : ''
}

/** Returns the subnets that this machine has routes to, except those of its own containers. */
export function clientSubnets(): string[] {
  return clientSubnetsIn(readRoutes())
}

/** Returns the subnets of this machine's routes and interfaces, which may be public ones. */
export function localSubnets(): string[] {
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) =>
    addresses.flatMap(({ family, cidr }) => (family === 'IPv4' && cidr ? cidr : [])),
  )
  return [...clientSubnets(), ...own]
}

/** Returns the interfaces that have a carrier and on which the pool's addresses can be used. */
export function linksTo(pool: Pool): readonly LanLink[] {
  const routes = readRoutes()
  const links = Object.entries(networkInterfaces()).flatMap(([label, addresses = []]) =>
    addresses.flatMap(({ family, cidr, mac }) => {
      if (!cidr || family !== 'IPv4') return []
      const name = label.replace(/:.*/, '')
      return [{ name, mac, address: cidr, router: routerIn(routes, name) }]
    }),
  )
  return linksFor(pool, links).map((link) => ({ ...link, mtu: mtuOf(link) }))
}

/** The best of the LAN interfaces, and why it cannot carry a virtual IP, if it cannot. */
export interface ChosenLink {
  readonly links: readonly LanLink[]
  readonly link?: LanLink
  readonly why?: string | undefined
}

/** Chooses the best interface, since a machine may be on the LAN by both Ethernet and Wi-Fi. */
export function bestLink(
  links: readonly LanLink[],
  whyNot: (link: LanLink) => string | undefined,
): ChosenLink {
  const all = links.map((link) => ({ link, why: whyNot(link) }))
  return { links, ...(all.find(({ why }) => why === undefined) ?? all[0]) }
}

/**
 * Reads an interface's MTU. A process that has entered a network namespace may still see the sysfs
 * of another one, whereas /proc/sys always shows its own but lacks the MTU without IPv6.
 */
function mtuOf({ name, mac }: LanLink): number | undefined {
  const isOwn = readLine(`/sys/class/net/${name}/address`) === mac
  const path = isOwn ? `/sys/class/net/${name}/mtu` : `/proc/sys/net/ipv6/conf/${name}/mtu`
  return Number(readLine(path)) || undefined
}

/** Returns an empty string if the interface or the file does not exist. */
function readLine(path: string): string {
  try {
    return readFileSync(path, 'latin1').trim()
  } catch {
    return ''
  }
}
