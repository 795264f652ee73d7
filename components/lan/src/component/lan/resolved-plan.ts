/** The plan as a gateway applies it: its virtual IPs, and their NAT rules. */
import type { OutgoingRoute, PublishedPort } from '@mycelium/gateway'
import { type Pool, poolOf, type Publication, slotOf } from '../../core/plan.ts'
import { eachPort, isLocal } from '../../core/ports.ts'
import { routerOf } from '../../core/routes.ts'
import type { NetworkedVm } from '../../core/networked-vm.ts'
import type { Routed } from './name-router.ts'
import type { DatedPlan } from './store.ts'

export interface Served extends Publication {
  readonly definition: NetworkedVm
}

/** The plan with the definitions of its VMs, and without the VMs that have none. */
export interface Resolved extends DatedPlan {
  readonly all: readonly Served[]
  readonly routed: readonly Routed[]
}

/** A virtual IP and the VMs that use it. */
export interface Slot {
  readonly slot: string
  readonly pool: Pool | undefined
  readonly published: readonly Served[]
  /** The VMs with names, if the name router is at this address. */
  readonly routed: readonly Routed[] | undefined
}

export function slotsOf({ plan, all, routed }: Resolved): Slot[] {
  const router = plan.routing?.isReserved || routed.length > 0 ? routerOf(plan) : undefined
  const owners = new Map([...all, ...(router ? [router] : [])].map((one) => [slotOf(one), one]))
  const bySlot = Map.groupBy(all, slotOf)
  return [...owners].flatMap(([slot, owner]) => {
    if (slot === undefined) return []
    return {
      slot,
      pool: poolOf(plan, owner),
      published: bySlot.get(slot) ?? [],
      routed: owner === router ? routed : undefined,
    }
  })
}

export function vmsOf({ published, routed = [] }: Slot): readonly (Served | Routed)[] {
  return [...published, ...routed]
}

export function outgoingRoutesOf(
  { outgoing = [], definition: { network: guest } }: Served,
  address: string | undefined,
): OutgoingRoute[] {
  if (address === undefined || guest === undefined) return []
  return outgoing.map((server) => ({ address, guest, server }))
}

export function publishedPortsOf(
  { ports, definition: { network } }: Served,
  address: string | undefined,
): PublishedPort[] {
  if (address === undefined || network === undefined) return []
  return eachPort(ports.filter((one) => !isLocal(one))).map(({ protocol, own, guest }) => {
    return { protocol, address, port: own, guest: { ...network, port: guest } }
  })
}
