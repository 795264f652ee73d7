/** Orders copies of the shared state, so that a restore can tell whether it would lose writes. */

export interface StatePosition {
  /** The generation of the state's group. Each restore raises it. */
  readonly generation: number
  readonly revision: bigint
}

/** Returns true if `one` is of a later group than `other`, or of a later revision in the same. */
export function isNewerState(one: StatePosition, other: StatePosition): boolean {
  if (one.generation !== other.generation) return one.generation > other.generation
  return one.revision > other.revision
}
