/** Finds this machine's interfaces on the LAN. */
import { readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import type { LanLink } from '@mycelium/gateway'
import { routerIn } from '../../core/free-networks.ts'
import type { Pool } from '../../core/lan/plan.ts'
import { linksFor } from '../../core/lan/links.ts'
import { parseIpv4Interface } from '../../core/ipv4.ts'

/** Returns the interfaces that have a carrier and on which the pool's addresses can be used. */
export function linksTo(pool: Pool): readonly LanLink[] {
  const routes = process.platform === 'linux' ? readFileSync('/proc/net/route', 'latin1') : ''
  const links = Object.entries(networkInterfaces()).flatMap(([label, addresses = []]) =>
    addresses.flatMap(({ cidr, mac }) => {
      if (!cidr || !parseIpv4Interface(cidr)) return []
      const name = label.replace(/:.*/, '')
      return [{ name, mac, address: cidr, router: routerIn(routes, name) }]
    }),
  )
  return linksFor(pool, links)
}
