import { GATEWAY_SERVICE } from '../../constants.ts'
import { firstOf, formatIpv4Interface, parseIpv4Interface } from '../../core/ipv4.ts'
import { networksFor } from '../gateway/own-gateway.ts'
import { gatewaysIn } from '../gateway/gateway-offers.ts'
import { clientSubnets } from './link.ts'
import type { LanDeps } from './publisher.ts'

/**
 * Returns the subnets of the VMs, of the VPN, and those that the gateways have routes to. This
 * machine's stand in until a gateway reports any: it is about to become one, or the gateways are of
 * an old release.
 */
export function subnetsInUse({ directory, vms }: LanDeps): string[] {
  const offers = directory.offersOf(GATEWAY_SERVICE)
  const reported = offers.flatMap(({ details }) => details?.['subnets'] ?? [])
  const ofVms = [
    ...gatewaysIn(() => offers).map(({ address }) => address),
    ...vms.definitions.all.flatMap(
      ({ network }) => parseIpv4Interface(network?.address ?? '') ?? [],
    ),
    ...(offers.length === 0 && !vms.gateway ? networksFor(vms.definitions.all).slice(0, 1) : []),
  ].map((one) => formatIpv4Interface({ ...one, host: firstOf(one) }))
  const ofVpn = offers.flatMap(({ details }) => details?.['tunnel'] ?? [])
  return [
    ...new Set([...(reported.length > 0 ? reported : clientSubnets()), ...ofVms, ...ofVpn]),
  ].toSorted()
}
