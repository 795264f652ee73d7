/** Chooses the addresses of the network itself and of its VPN, among those that no VM has. */
import { addressesOf, type LanPlan, NETWORK_DHCP_SLOT, type Pool } from './plan.ts'

export interface Allocation {
  /** A static address, or the name of the one that comes from DHCP. */
  readonly slot: string
  /** The addresses of the range that it has left because other devices use them. */
  readonly taken: readonly string[]
}

/** The plan as it applies to one of these addresses. */
export interface OwnPlan extends LanPlan {
  /** @default that of the network's address */
  readonly dhcpSlot?: string
  /** The slot that it must leave to the other of the two. */
  readonly avoided?: string | undefined
}

/** Returns the pool of virtual IPs that `lan range` has set. */
export function settingOf({ isDhcp, usesOwnAddresses, range }: LanPlan): Pool | undefined {
  if (usesOwnAddresses) return undefined
  return isDhcp ? 'dhcp' : range
}

/** Returns the slots that the plan leaves for the network's address. */
export function freeSlots(plan: OwnPlan): readonly string[] {
  const { isDhcp, range, publications, dhcpSlot = NETWORK_DHCP_SLOT, avoided } = plan
  if (isDhcp) return plan.usesOwnAddresses ? [] : [dhcpSlot]
  const used = new Set(publications.map(({ address }) => address))
  return addressesOf(range).filter((address) => !used.has(address) && address !== avoided)
}

/** Returns the allocated slot, unless a VM has got it or the range no longer has it. */
export function usableSlot(plan: OwnPlan, allocation: Allocation | undefined): string | undefined {
  return freeSlots(plan).find((slot) => slot === allocation?.slot)
}

/**
 * Returns a new allocation, or undefined if there is no better one than `before`.
 * @param conflict - a slot that another device uses
 */
export function reallocated(
  plan: OwnPlan,
  before: Allocation | undefined,
  conflict?: string,
): Allocation | undefined {
  const usable = usableSlot(plan, before)
  if (usable !== undefined && usable !== conflict) return undefined
  const free = freeSlots(plan)
  const taken = usable ? free.filter((one) => one === usable || before?.taken.includes(one)) : []
  const slot = free.findLast((one) => !taken.includes(one))
  return slot === undefined ? undefined : { slot, taken }
}

/** How well a node can serve an address. */
export interface Fitness {
  /** How many of the address's VMs it does not reach. */
  readonly unreached: number
  readonly isDrained: boolean
}

/** Returns true if `own` should leave the address to `other`. Two nodes never both do. */
export function yieldsTo(own: Fitness, other: Fitness): boolean {
  if (own.unreached !== other.unreached) return own.unreached > other.unreached
  return own.isDrained && !other.isDrained
}
