/** What the gateways of the LAN report about themselves, in leases and in the directory. */
import type { Directory, Offer } from '@mycelium/component'
import { jsonCodec, type RecordCodec } from '@mycelium/component/records'
import type { NodeId } from '@mycelium/interface'
import * as z from 'zod'
import { formatRange, type Pool } from '../../core/plan.ts'

const SERVICE = 'mycelium-house'
/** The offer of a node that gets no answer from some virtual IPs. */
const SILENCE_SERVICE = 'mycelium-silent-addresses'
/** A bound on times that keeps the end of any lease within what a `Date` can show. */
const UNIX_MS_MAX = 2 ** 52
/** The directory drops all details of an offer if one of its lists is longer than this. */
const LIST_MAX = 64

const dhcp = z.object({
  /** The newest DHCP lease, which may have ended. */
  lease: z
    .object({
      address: z.ipv4(),
      server: z.ipv4(),
      serverMac: z.string().regex(/^[\da-f][02468ace](?::[\da-f]{2}){5}$/),
      startedAt: z.int().min(0).max(UNIX_MS_MAX),
      seconds: z.uint32().optional(),
      renewSeconds: z.number().positive(),
      rebindSeconds: z.number().positive(),
    })
    .optional(),
  /** The holder's interface, if no DHCP server answers there. */
  unansweredOn: z.string().optional(),
})

export type DhcpStatus = z.output<typeof dhcp>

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
  /** Present if the address comes from DHCP. */
  dhcp: dhcp.optional(),
})

export type VirtualIpStatus = z.output<typeof status>

export const statusCodec: RecordCodec<VirtualIpStatus> = jsonCodec(status)

export function leaseNameOf(slot: string): string {
  return `house/${slot}`
}

/**
 * What a gateway can provide on the LAN: virtual IPs from the range, only its own ports, or
 * nothing.
 */
export type Ability = 'address' | 'ports' | 'none'

/** Returns the details that hold a list of any length, under `key`, `key.1`, `key.2` and so on. */
export function listAs(key: string, list: readonly string[]): Record<string, readonly string[]> {
  const parts = Map.groupBy(list, (_, index) => Math.floor(index / LIST_MAX))
  return Object.fromEntries([...parts].map(([at, part]) => [at > 0 ? `${key}.${at}` : key, part]))
}

export function listIn(details: Offer['details'], key: string): string[] {
  return Object.entries(details ?? {}).flatMap(([one, part]) =>
    one.split('.')[0] === key ? part : [],
  )
}

/**
 * Builds a gateway's LAN offer.
 * @param abilities - what it provides for each pool
 * @param cutOff - the slots whose VMs it cannot reach
 * @param own - the address on which it opens ports, if the plan says so
 */
export function offerOf(
  abilities: ReadonlyMap<Pool, Ability>,
  cutOff: readonly string[],
  own?: string,
): Offer {
  const details = { range: [...abilities.keys()].map(formatRange), gives: [...abilities.values()] }
  const more = {
    routes: ['outgoing', 'names', 'own'],
    ...listAs('cutOff', cutOff),
    ...(own && { own: [own] }),
  }
  return { service: SERVICE, details: { ...details, ...more } }
}

/** Returns the addresses on which these gateways open ports under `lan range own`. */
export function ownAddressesOf(directory: Directory, gateways: readonly NodeId[]): string[] {
  return directory
    .offersOf(SERVICE)
    .flatMap(({ node, details }) => (gateways.includes(node) && details?.['own']) || [])
}

export function silenceOfferOf(addresses: readonly string[]): Offer {
  return { service: SILENCE_SERVICE, details: listAs('addresses', addresses) }
}

/** Returns the reachable nodes that get no answer from a virtual IP. */
export function unansweredAt(directory: Directory, address: string | undefined): NodeId[] {
  return directory
    .offersOf(SILENCE_SERVICE)
    .flatMap(({ node, isReached, details }) =>
      isReached && listIn(details, 'addresses').includes(address ?? '') ? node : [],
    )
}

/** Returns the gateways whose release lacks this kind of route. */
export function gatewaysWithout(
  directory: Directory,
  kind: 'outgoing' | 'names' | 'own',
): readonly NodeId[] {
  return directory
    .offersOf(SERVICE)
    .flatMap(({ node, details }) => (details?.['routes']?.includes(kind) ? [] : [node]))
}

/** Returns the slots whose VMs a gateway reports as unreachable. */
export function cutOffAt(directory: Directory, gateway: NodeId): readonly string[] {
  return listIn(directory.offersOf(SERVICE).find(({ node }) => node === gateway)?.details, 'cutOff')
}

/** Returns the reachable gateways that advertise this ability for this pool. */
export function gatewaysWith(
  directory: Directory,
  pool: Pool,
  ability: Ability,
): readonly NodeId[] {
  return directory.offersOf(SERVICE).flatMap(({ node, isReached, details }) => {
    const index = details?.['range']?.indexOf(formatRange(pool)) ?? -1
    return isReached && details?.['gives']?.[index] === ability ? [node] : []
  })
}
