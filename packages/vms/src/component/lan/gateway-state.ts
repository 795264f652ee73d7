/** What the gateways of the LAN report about themselves, in leases and in the directory. */
import type { Directory, Offer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { jsonCodec, type RecordCodec } from '@mycelium/spores/component'
import * as z from 'zod'
import { type AddressRange, formatRange } from '../../core/lan/plan.ts'

const SERVICE = 'mycelium-house'

/** The lease record of a virtual IP. */
const status = z.object({
  /** The write time of the plan that the holder has applied. */
  planAt: z.number(),
  /** The address at which the LAN reaches its VMs. */
  address: z.string().optional(),
  /** The other device that uses the address, if there is a conflict. */
  stranger: z.string().optional(),
  /** Why the holder forwards ports of its own machine instead of holding the virtual IP. */
  whyPorts: z.string().optional(),
  /** For each affected VM, its first port that is not open and the reason. */
  problems: z.array(z.tuple([z.string(), z.string()])),
})

export type VirtualIpStatus = z.output<typeof status>

export const statusCodec: RecordCodec<VirtualIpStatus> = jsonCodec(status)

export function leaseNameOf(held: string): string {
  return `house/${held}`
}

/**
 * What a gateway can provide on the LAN: virtual IPs from the range, only its own ports, or
 * nothing.
 */
export type Ability = 'address' | 'ports' | 'none'

/**
 * Builds a gateway's LAN offer.
 * @param cutOff - the virtual IPs whose VMs it cannot reach
 */
export function offerOf(range: AddressRange, ability: Ability, cutOff: readonly string[]): Offer {
  const details = { range: [formatRange(range)], gives: [ability] }
  return { service: SERVICE, details: { ...details, ...(cutOff.length > 0 && { cutOff }) } }
}

/** Returns the virtual IPs whose VMs a gateway reports as unreachable. */
export function cutOffAt(directory: Directory, gateway: NodeId): readonly string[] {
  return directory.offersOf(SERVICE).find(({ node }) => node === gateway)?.details?.['cutOff'] ?? []
}

/** Returns the reachable gateways that advertise this ability for this range. */
export function gatewaysWith(
  directory: Directory,
  range: AddressRange,
  ability: Ability,
): readonly NodeId[] {
  return directory
    .offersOf(SERVICE)
    .filter(({ isReached, details }) => isReached && details?.['range']?.[0] === formatRange(range))
    .flatMap(({ node, details }) => (details?.['gives']?.[0] === ability ? [node] : []))
}
