/** Builds gateway offers for tests. */
import type { NodeId } from '@mycelium/interface'
import { parseIpv4Interface } from '../../src/core/ipv4.ts'
import type { GatewayOffer } from '../../src/core/plan-vm-network.ts'

export function gateway(node: string, text: string): GatewayOffer {
  const address = parseIpv4Interface(text)
  if (address === undefined) throw new TypeError(`${text} is none`)
  return { node: node as NodeId, address }
}
