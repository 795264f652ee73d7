/** The addresses that clients know, and those that have replaced them since. */
import { FORMER_VMS_MAX } from '../constants.ts'
import { NAME_ROUTER } from './plan.ts'

/**
 * The most addresses that are remembered, and that earlier releases read. Those of deleted VMs are
 * the first to be forgotten. The list grows only with a plan that those releases cannot read.
 */
export const KNOWN_ADDRESSES_MAX: number = 2 * FORMER_VMS_MAX
/** The addresses that are remembered at least, besides those that are held. */
const UNHELD_MIN = 60

export interface KnownAddress {
  /** The name of a VM, or a noun such as "the VPN's address". A VM keeps it in a recovery. */
  readonly owner: string
  /** Its first address, or the last one that a user has accepted. */
  readonly accepted: string
  /** The last address that was held for it. */
  readonly address: string
}

/**
 * Returns the list with the addresses that are held now.
 * @param held - the address of each owner, or undefined while it has none
 */
export function withHeld(
  known: readonly KnownAddress[],
  held: ReadonlyMap<string, string | undefined>,
): readonly KnownAddress[] {
  const byOwner = new Map(known.map((one) => [one.owner, one]))
  for (const [owner, address] of held) {
    if (address === undefined) continue
    byOwner.set(owner, { accepted: address, ...byOwner.get(owner), owner, address })
  }
  const countMax = Math.max(KNOWN_ADDRESSES_MAX, held.size + UNHELD_MIN)
  for (const owner of byOwner.keys())
    if (byOwner.size > countMax && !held.has(owner)) byOwner.delete(owner)
  return [...byOwner.values()]
}

/** Returns the addresses that have changed, and that nobody has accepted yet. */
export function unaccepted(known: readonly KnownAddress[]): readonly KnownAddress[] {
  return known.filter(({ accepted, address }) => accepted !== address)
}

/** Returns what an owner's address is called in a sentence. */
export function nounOf(owner: string): string {
  if (owner === NAME_ROUTER) return 'the shared HTTPS address'
  return owner.startsWith('the ') ? owner : `the address of ${owner}`
}
