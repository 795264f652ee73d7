/** Collects the addresses that no guest may use on the LAN. */
import { formatIpv4, parseIpv4 } from '@mycelium/interface/ipv4'
import { type LanPlan, NETWORK_DHCP_SLOT, slotOf, VPN_DHCP_SLOT } from './plan.ts'

/** Returns the slots whose addresses only their leases know. */
export function leasedSlotsOf({ publications, isDhcp }: LanPlan): string[] {
  const leased = publications.flatMap((one) => (one.isLeased && slotOf(one)) || [])
  return [...new Set([...leased, ...(isDhcp ? [NETWORK_DHCP_SLOT, VPN_DHCP_SLOT] : [])])]
}

/** Returns the static virtual IPs, with those of the range that nothing uses yet. */
export function staticAddressesOf({ range, publications }: LanPlan): string[] {
  const { first = 0, last = -1 } = range ?? {}
  const inRange = Array.from({ length: last - first + 1 }, (_, at) => formatIpv4(first + at))
  return [...inRange, ...publications.flatMap(({ address }) => address ?? [])]
}

/** Returns the IP addresses of multiaddrs, without the unspecified ones and those of relays. */
export function hostsIn(multiaddrs: readonly string[]): string[] {
  return multiaddrs.flatMap((text) => {
    const [, family, host = ''] = /^\/ip([46])\/([^/]+)/.exec(text) ?? []
    const isHost = family === '4' ? parseIpv4(host) : IPV6.test(host) && /[^0:]/.test(host)
    return isHost && !text.includes('/p2p-circuit') ? host : []
  })
}

/** Matches an address in hexadecimal, loosely. */
const IPV6 = /^(?:[\da-f]{0,4}:){2,7}[\da-f]{0,4}$/i
