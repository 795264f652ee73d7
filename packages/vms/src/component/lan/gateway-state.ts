/** What the gateways of the LAN report about themselves, in leases and in the directory. */
import type { Directory, Offer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { jsonCodec, type RecordCodec } from '@mycelium/spores/component'
import * as z from 'zod'
import { type AddressRange, formatRange } from '../../core/lan/plan.ts'

const SERVICE = 'mycelium-house'

/** The record of the lease of an address. */
const standing = z.object({
  /** When the plan was written that its holder follows. */
  planAt: z.number(),
  /** Where the house reaches its VMs. */
  address: z.string().optional(),
  /** Who has the address instead. */
  stranger: z.string().optional(),
  /** Why the holder opens ports of its own machine instead. */
  whyPorts: z.string().optional(),
  /** The first port of a VM that is not open, and why, by VM. */
  problems: z.array(z.tuple([z.string(), z.string()])),
})

export type Standing = z.output<typeof standing>

export const standingCodec: RecordCodec<Standing> = jsonCodec(standing)

export function leaseNameOf(held: string): string {
  return `house/${held}`
}

/** What a gateway can give the house: any address of the range, ports of its own, or nothing. */
export type Ability = 'address' | 'ports' | 'none'

/** @param cutOff - addresses whose VMs it does not reach */
export function offerOf(range: AddressRange, ability: Ability, cutOff: readonly string[]): Offer {
  const details = { range: [formatRange(range)], gives: [ability] }
  return { service: SERVICE, details: { ...details, ...(cutOff.length > 0 && { cutOff }) } }
}

export function cutOffAt(directory: Directory, gateway: NodeId): readonly string[] {
  return directory.offersOf(SERVICE).find(({ node }) => node === gateway)?.details?.['cutOff'] ?? []
}

/** Those that are reached, and have said so of this range. */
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
