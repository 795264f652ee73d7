/** Finds this machine's interfaces on the LAN. */
import { readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import type { LanLink } from '@mycelium/gateway'
import { routerIn } from '../../core/free-networks.ts'
import type { AddressRange } from '../../core/lan/plan.ts'
import { isHostOf, parseIpv4Interface } from '../../core/ipv4.ts'

/** Returns the interfaces that have a carrier and whose subnet contains the whole range. */
export function linksTo({ first, last }: AddressRange): readonly LanLink[] {
  return Object.entries(networkInterfaces()).flatMap(([label, addresses = []]) =>
    addresses.flatMap(({ cidr, mac }) => {
      const own = parseIpv4Interface(cidr ?? '')
      if (!cidr || !own || !isHostOf(own, first) || !isHostOf(own, last)) return []
      const name = label.replace(/:.*/, '')
      const router = routerIn(readFileSync('/proc/net/route', 'latin1'), name)
      return [{ name, mac, address: cidr, router }]
    }),
  )
}
