import type { NodeId } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import type { GatewayOffer } from '@mycelium/lan/core'

/**
 * The warning for a VM with private ports if one of its gateways has no passt. It is no refusal,
 * because that machine may forward and masquerade, and the guest may need no registry.
 */
export function describeMissingPasst(
  gateways: readonly NodeId[],
  offers: readonly GatewayOffer[],
): { readonly noWayOut?: string } {
  const lacking = offers.find(({ node, lacksPasst }) => lacksPasst && gateways.includes(node))
  if (lacking === undefined) return {}
  return {
    noWayOut: toDo(
      `passt is not installed on the gateway ${lacking.node}, so the guest reaches no registry ` +
        'and no Internet through it',
      'sudo apt-get install passt there',
    ),
  }
}
