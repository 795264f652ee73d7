/** Divides what all projects share among the namespaces, and keeps a part for the owner. */

/** The namespace that is charged for some work. It is undefined for the network's owner. */
export type Payer = string | undefined

export interface ShareLimits {
  readonly totalMax: number
  /** The most that one namespace may use. */
  readonly namespaceMax: number
  /** How much of the total only the owner may use. */
  readonly keptCount: number
}

export interface Charge {
  readonly payer?: Payer
  /** @default 1 */
  readonly count?: number
}

type Shared = 'checkouts' | 'readers' | 'hubRequests' | 'turns'

/** The limits of everything that the namespaces share. A test exhausts each of them. */
export const SHARE_LIMITS: Readonly<Record<Shared, ShareLimits>> = {
  /** The checkouts of a node at a time. Each stays in memory until its deploy has ended. */
  checkouts: { totalMax: 4, namespaceMax: 2, keptCount: 1 },
  /** The readers of pasted files on a node. Each may take its heap, and 512 MiB for Compose. */
  readers: { totalMax: 4, namespaceMax: 2, keptCount: 1 },
  /**
   * The network's requests to Docker Hub in six hours. It allows 100 anonymous pulls in that time
   * for each address, and counts the engine's lookup of a digest as one. Deploys get the rest.
   */
  hubRequests: { totalMax: 40, namespaceMax: 20, keptCount: 10 },
  /** The guarded changes of the network at a time. */
  turns: { totalMax: 3, namespaceMax: 1, keptCount: 1 },
}

/**
 * Returns whose limit keeps a payer from using more, if any does. What a namespace has used beyond
 * its own limit counts only against itself, because some work is charged after it is done.
 */
export function shortageOf(
  { totalMax, namespaceMax, keptCount }: ShareLimits,
  charges: readonly Charge[],
  payer: Payer,
): 'namespace' | 'total' | undefined {
  const used = new Map<Payer, number>()
  for (const { payer: one, count = 1 } of charges) used.set(one, (used.get(one) ?? 0) + count)
  const ofOwner = used.get(undefined) ?? 0
  used.delete(undefined)
  const ofOthers = [...used.values()].reduce((sum, one) => sum + Math.min(one, namespaceMax), 0)
  if (payer === undefined)
    return ofOwner < Math.max(keptCount, totalMax - ofOthers) ? undefined : 'total'
  if ((used.get(payer) ?? 0) >= namespaceMax) return 'namespace'
  return ofOthers + Math.max(ofOwner, keptCount) < totalMax ? undefined : 'total'
}
