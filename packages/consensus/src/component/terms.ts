/** The names that users give in proposals and settings. Every command imports this file. */

/**
 * The service that nodes announce while they follow or found a log. It starts the component on all
 * other nodes.
 */
export const SERVICE = 'mycelium-consensus'

/** The number of members needed to tolerate one Byzantine fault. */
export const BFT_MEMBERS_MIN = 4

/** A policy whose value is a whole number. */
export interface Policy {
  /** The minimum, which is also the value until another is decided. */
  readonly min: number
  readonly max: number
}

export const POLICIES: ReadonlyMap<string, Policy> = new Map([
  ['tasks.liars', { min: 0, max: 15 }],
  ['volumes.copies', { min: 1, max: 5 }],
])

/** The policy that says who admits, excludes and rotates keys: `authority` or `quorum`. */
export const MEMBERSHIP = 'membership'

/** The policy that says who approves releases and components: `authority` or `quorum`. */
export const UPGRADES = 'upgrades'

/** The names of all policies. */
export const POLICY_NAMES: readonly string[] = [MEMBERSHIP, UPGRADES, ...POLICIES.keys()]

/** The kinds of proposals that a node can approve automatically. */
export const RULES = ['exclude-proven', 'policy', 'admit', 'rotate'] as const
export type Rule = (typeof RULES)[number]

export const ROTATED = ['isolation-key', 'network-key'] as const
export type Rotated = (typeof ROTATED)[number]

/** Shortens a hash for display. */
export const shortOf = (hash: string): string => hash.slice(0, 16)

/**
 * Sanitizes text that a Byzantine node may have chosen, so it can mislead neither a terminal nor a
 * reader.
 */
export const asOneWord = (text: string): string => text.replace(/[^\w.-]/g, '?')
