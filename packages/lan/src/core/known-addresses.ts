/** The addresses that clients know, and those that have replaced them since. */
import { NAME_ROUTER, PUBLICATIONS_MAX } from './plan.ts'

/** The most addresses that are remembered. Those of deleted VMs are the first to be forgotten. */
export const KNOWN_ADDRESSES_MAX: number = 2 * PUBLICATIONS_MAX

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
  for (const owner of byOwner.keys())
    if (byOwner.size > KNOWN_ADDRESSES_MAX && !held.has(owner)) byOwner.delete(owner)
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
