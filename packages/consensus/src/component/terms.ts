/** What people name in proposals and settings. Every command line imports this. */

/** Nodes that follow the log, or found it, offer it: that starts the component everywhere. */
export const SERVICE = 'mycelium-consensus'

/** So many members bear one liar. */
export const MEMBERS_FOR_A_LIAR = 4

/** A policy whose value is a whole number. */
export interface Policy {
  /** Holds until another is decided. */
  readonly min: number
  readonly max: number
}

export const POLICIES: ReadonlyMap<string, Policy> = new Map([
  ['tasks.liars', { min: 0, max: 15 }],
  ['volumes.copies', { min: 1, max: 5 }],
])

/** The policy of who admits, excludes and rotates keys: `authority` or `quorum`. */
export const MEMBERSHIP = 'membership'

/** What a node may approve without a person. */
export const RULES = ['exclude-proven', 'policy', 'admit', 'rotate'] as const
export type Rule = (typeof RULES)[number]

export const ROTATED = ['isolation-key', 'network-key'] as const
export type Rotated = (typeof ROTATED)[number]

/** Of a hash, for people. */
export const shortOf = (hash: string): string => hash.slice(0, 16)

/** Of what a liar may have chosen: it can steer neither a terminal nor its reader. */
export const asOneWord = (text: string): string => text.replace(/[^\w.-]/g, '?')
