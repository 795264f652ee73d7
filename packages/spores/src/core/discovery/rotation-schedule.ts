/** Decides when the isolation key is rotated by schedule (ADR 156). */
import type { UnixMs } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'

const DAY_MS = 86_400_000

export interface RotationFacts {
  readonly now: UnixMs
  /** The time of the last rotation for any reason, or else of the network's founding. */
  readonly rotatedAt: UnixMs
  readonly everyDays: number
  /** True if only a decision of the members may rotate keys. */
  readonly needsQuorum: boolean
  /** True if this node can leave the new key at a witness, for the members that are off. */
  readonly hasWitness: boolean
  /** The unreachable members. */
  readonly absent: readonly string[]
}

export type RotationStep =
  | { readonly type: 'idle' | 'rotate' }
  /** The rotation is due and cannot be made. After a day it `isOverdue`, and needs the owner. */
  | {
      readonly type: 'wait'
      readonly why: string
      readonly remedy: string
      readonly isOverdue: boolean
    }

/** A schedule must lock nobody out, so without a witness it waits until every member is there. */
export function planRotation(facts: RotationFacts): RotationStep {
  const { now, rotatedAt, everyDays, needsQuorum, hasWitness, absent } = facts
  const lateMs = now - rotatedAt - everyDays * DAY_MS
  if (lateMs < 0) return { type: 'idle' }
  if (needsQuorum) {
    const remedy = 'mycelium propose rotate isolation-key'
    return {
      type: 'wait',
      why: toDo('only a decision may rotate it', remedy),
      remedy,
      isOverdue: true,
    }
  }
  const [first] = absent
  if (hasWitness || first === undefined) return { type: 'rotate' }
  const more = absent.length > 1 ? ` and ${absent.length - 1} more` : ''
  const remedy =
    'start or revoke the unreachable members, or ' +
    'let a witness keep the key for them: mycelium witness add URL'
  const why = toDo(`${first}${more} would miss the new key`, remedy)
  return { type: 'wait', why, remedy, isOverdue: lateMs >= DAY_MS }
}
